// Uses one pool through all faults, and asserts what the README of Postgres.js promises.
import { appendFileSync, existsSync, writeFileSync } from 'node:fs'
import process from 'node:process'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import postgres from 'postgres'

const max = 3
const options = { max, connect_timeout: 5, query_timeout: 5, slot: 'app' }
const sql = postgres('postgres://postgres:example@db1/postgres', options)
const [acknowledged, streamed, heard, open] = [[], new Set(), new Set(), new Set()]
let lastId = 0

/** Writes a failed assertion, as the Antithesis SDK does. So each promise is a property of its own. */
function always(message, condition, details) {
  const record = { message, condition, details }
  if (!condition)
    appendFileSync('/dev/assertions', JSON.stringify({ antithesis_assert: record }) + '\n')
}

/** TCP can take two minutes to notice the heal. */
async function eventually(message, isTrue, details = () => null) {
  for (const end = process.uptime() + 300; process.uptime() < end; await sleep(2000))
    if (await Promise.race([isTrue().catch(() => false), sleep(60_000)])) return
  always(message, false, details())
}

const insert = (sql, id, part) => sql`insert into entries values (${id}, ${part})`
const echo = (sql, id) => sql`select ${id}::int as id from generate_series(1, 2)`
const own = (id, rows) => always('a response belongs to its request', `${rows.map(r => r.id)}` === `${id},${id}`, rows)

// Each write stores two rows, and each read returns two.
const writes = {
  insert: id => sql`insert into entries values (${id}, 1), (${id}, 2)`,
  batch: id => sql.batch([insert(sql, id, 1), insert(sql, id, 2)]),
  begin: id => sql.begin(async sql => {
    await insert(sql, id, 1)
    await sleep(300)
    await sql.savepoint(sql => insert(sql, id, 2))
  }),
  writable: async id => pipeline([`${id}\t1\n`, `${id}\t2\n`], await sql`copy entries from stdin`.writable()),
}
const reads = {
  select: id => Promise.all([id, -id].map(async id => own(id, await echo(sql, id)))),
  async cursor(id) {
    const rows = []
    for await (const [row] of echo(sql, id).cursor()) rows.push(await sleep(100, row))
    own(id, rows)
  },
  async readable(id) {
    const lines = await text(await sql.unsafe(`copy (values (${id}), (${id})) to stdout`).readable())
    own(id, lines.trim().split('\n').map(id => ({ id })))
  },
  async reserve(id) {
    const reserved = await sql.reserve()
    try {
      await reserved`select pg_sleep(1)`.signal(globalThis.AbortSignal.timeout(100)).catch(() => {})
      own(id, await echo(reserved, id))
    } finally {
      reserved.release()
    }
  },
}

async function call(name, operation) {
  const [id, start] = [++lastId, process.uptime()]
  open.add(name)
  await operation(id).then(() => name in writes && acknowledged.push(id), error => {
    process.stdout.write(`${name} ${id} failed: ${error.code}\n`)
    always('every error has a code', Boolean(error.code), error.stack)
  })
  open.delete(name)
  // "`query_timeout` limits each query, waiting for a connection and running together".
  const seconds = process.uptime() - start
  always('query_timeout limits a query', seconds < 30 || !['insert', 'select'].includes(name), { name, seconds })
}

await sql.listen('news', payload => heard.add(payload))
await sql.subscribe('insert:entries', row => streamed.add(row.id))
process.stdout.write('started\n')
for (; !existsSync('healed'); await sleep(2000))
  for (const [name, operation] of Object.entries({ ...writes, ...reads })) if (!open.has(name)) call(name, operation)

await eventually('each call ends', async () => open.size === 0, () => [...open])
let rows
await eventually('the pool works again', async () => rows = await sql`select id, count(*)::int from entries group by 1`)
always('a write is atomic and happens once', rows.every(row => row.count === 2), rows.filter(row => row.count !== 2))
const lost = acknowledged.filter(id => !rows.some(row => row.id === id))
always('an acknowledged write is stored', lost.length === 0, lost)
// "The connection will automatically reconnect", and with a slot "nothing committed ... is missed".
await eventually('the listener hears again', () => sql.notify('news', 'healed').then(() => heard.has('healed')))
const missed = () => rows.filter(row => !streamed.has(row.id))
await eventually('a slot delivers each row', async () => missed().length === 0, missed)
const reserveAll = Promise.allSettled(Array.from({ length: max }, () => sql.reserve()))
await eventually('the pool leaks no connection', () => reserveAll, () => sql.stats)
for (const { value } of await reserveAll) value?.release()
const ended = sql.end({ timeout: 5 }).then(() => true)
await eventually('the pool ends', () => ended)
writeFileSync('checked', '')
await sleep(1e9)
