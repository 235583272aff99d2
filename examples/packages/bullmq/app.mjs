// Adds jobs until the check calls, and then judges what the manual of BullMQ promises.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlowProducer, Queue, QueueEvents } from 'bullmq';
import { always, connection, log } from './common.mjs';

const queue = new Queue('jobs', { connection }).on('error', log);
const flows = new FlowProducer({ connection }).on('error', log);
const events = new QueueEvents('jobs', { connection, lastEventId: '0' }).on('error', log);
const kinds = { plain: {}, delayed: { delay: 2000 }, retried: { backoff: 1000 }, urgent: { priority: 1 }, parent: {} };
const [open, accepted, completed] = [new Set(), [], new Set()];
let [ticks, isHealed] = [0, false];
events.on('completed', ({ jobId }) => (jobId.startsWith('repeat:') ? ticks++ : completed.add(jobId)));

function add(name, jobId) {
  const job = (name, jobId) => ({ name, queueName: 'jobs', opts: { jobId, attempts: 10, ...kinds[name] } });
  const children = ['a', 'b'].map((child) => job('plain', `${jobId}-${child}`));
  const call = name === 'parent'
    ? flows.add({ ...job(name, jobId), children })
    : queue.add(name, {}, job(name, jobId).opts);
  open.add(jobId);
  call.then(() => accepted.push(jobId), log).finally(() => open.delete(jobId));
}

async function wait(seconds, isDone) {
  while (seconds-- > 0 && !isDone()) await sleep(1000);
  return isDone();
}

async function check() {
  isHealed = true;
  // TCP can take two minutes to notice the heal.
  await wait(200, () => open.size === 0);
  add('plain', 'new');
  await wait(200, () => completed.has('new') && accepted.every((id) => completed.has(id)));
  always('each call ends', [...open]);
  const states = await Promise.all(accepted.map(async (id) => [id, await queue.getJobState(id)]));
  // "The workers will keep processing forever as long as there is a working connection."
  always('a new job runs', (await queue.getJobState('new')) === 'completed' ? [] : ['new']);
  // BullMQ "will deliver at least once in the worst case scenario".
  always('an accepted job completes', states.filter(([, state]) => state !== 'completed'));
  // "The events are delivered and not lost during disconnections."
  always('each completion has its event', accepted.filter((id) => !completed.has(id)));
  const jobs = await queue.getCompleted();
  always('a job has its own result', jobs.filter((job) => job.returnvalue !== job.id).map((job) => job.id));
  // "There will be always one job associated to the scheduler in the Delayed status."
  const before = ticks;
  always('the scheduler goes on', (await wait(60, () => ticks > before + 1)) ? [] : [await queue.getJobCounts()]);
}

// Redis may refuse this call while it loads its data.
while (!(await queue.upsertJobScheduler('tick', { every: 2000 }).catch(log))) await sleep(1000);
createServer((_, response) => check().then(() => response.end())).listen(8080, '127.0.0.1', () => console.log('ready'));
for (let number = 0; !isHealed; number++) {
  const name = Object.keys(kinds)[number % 5];
  add(name, `${name}-${number}`);
  await sleep(500);
}
