import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'bullmq';
import { always, connection, log } from './common.mjs';

async function work(job) {
  await sleep(200);
  if (job.name === 'retried' && job.attemptsMade === 0) throw new Error('the first attempt fails');
  if (job.name === 'parent') {
    // A parent waits "until all its children jobs have been processed successfully".
    always('a parent follows its children', Object.keys(await job.getChildrenValues()).length === 2 ? [] : [job.id]);
  }
  return job.id;
}

// The default times are 30 s. By default a job that stalls twice fails, and its parent then waits forever.
const options = { connection, concurrency: 2, lockDuration: 5000, stalledInterval: 5000, maxStalledCount: 1000 };
const worker = new Worker('jobs', work, options).on('error', log).once('ready', () => console.log('ready'));
process.on('SIGTERM', () => worker.close().then(() => process.exit(0)));
