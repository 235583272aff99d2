// Uses each feature of node-redis in a loop. A request to port 8080 ends each loop after its next success.
import { appendFileSync } from "node:fs";
import { createServer } from "node:http";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, createClientPool } from "redis";

const log = (text) => process.stdout.write(`${text}\n`);
const options = { url: process.argv[2], RESP: Number(process.argv[3]) };
const open = (client) => client.on("error", (error) => log(`event: ${error.message}`)).connect();
const client = await open(createClient(options));
const watcher = await open(client.duplicate());
const subscriber = await open(client.duplicate());
const cached = await open(client.duplicate({ RESP: 3, clientSideCache: {} }));
const pool = createClientPool(options, { maximum: 3 });
await open(pool);
const heard = new Set();
await subscriber.subscribe("news", (message) => heard.add(message));

/** Each promise is a property of its own. */
function always(message, condition, details) {
  appendFileSync("/dev/assertions", `${JSON.stringify({ antithesis_assert: { message, condition, details } })}\n`);
}

/** A fault may lose a message, so only the last round must get it. */
async function until(isDone) {
  for (let tries = 0; !(await isDone()); tries++) {
    if (tries === 10) throw new Error("nothing has arrived");
    await sleep(200);
  }
}

// "Your transaction will abort if any of the watched keys change or if the client reconnected".
async function increment(connection) {
  await connection.watch("length");
  const seen = Number(await connection.get("length"));
  await sleep(200);
  const [length] = await connection.multi().append("text", "x").set("length", seen + 1).exec();
  always("a watched key has not changed", length === seen + 1, { seen, length });
}

const features = {
  async commands(id) {
    const texts = [id, id.repeat(2000), `${id}!`];
    const replies = await Promise.all(texts.map((text) => client.echo(text)));
    always("a reply belongs to its command", replies.every((reply, i) => reply === texts[i]), { id });
  },
  // "All the commands that were already sent will reject as they might have been executed".
  async pipeline(id) {
    const [added, echo] = await client.multi().sAdd("ids", id).echo(id).execAsPipeline();
    always("a pipeline runs once", added === 1 && echo === id, { id, added, echo });
  },
  async transaction(id) {
    const [left, echo, right] = await client.multi().incr("left").echo(id).incr("right").exec();
    always("a transaction is atomic", left === right && echo === id, { id, left, echo, right });
  },
  watch: () => increment(watcher),
  poolWatch: () => pool.execute(increment),
  async blocking(id) {
    const key = `list:${id}`;
    const [popped] = await Promise.all([pool.blPop(key, 2), sleep(100).then(() => pool.rPush(key, id))]);
    always("a pop gets its element", popped === null || popped.element === id, { id, popped });
    if (popped === null) throw new Error("nothing has arrived");
  },
  async subscription(id) {
    await client.publish("news", id);
    await until(() => heard.has(id));
  },
  async newSubscription(id) {
    const messages = [];
    await subscriber.subscribe(`room:${id}`, (message) => messages.push(message));
    try {
      await client.publish(`room:${id}`, id);
      await until(() => messages.length > 0);
      always("a listener gets its message once", messages.join() === id, { id, messages });
    } finally {
      await subscriber.unsubscribe(`room:${id}`);
    }
  },
  // "The Redis server notifies the client when cached replies are no longer valid".
  async cache(id) {
    await client.set("cached", id);
    await until(async () => (await cached.get("cached")) === id);
  },
  async close(id) {
    const brief = await open(client.duplicate());
    await Promise.all([brief.echo(id), brief.close()]);
  },
};

let isHealed = false;
const states = {};
const loops = Object.entries(features).map(async ([name, use]) => {
  for (let round = 1; states[name] !== "works"; round++) {
    await sleep(500 + Math.random() * 1000);
    const isLast = isHealed;
    states[name] = "hangs";
    states[name] = await use(String(round)).then(() => (isLast ? "works" : "worked"), (error) => `fails: ${error}`);
    if (states[name].startsWith("fails")) log(`${name} ${states[name]}`);
  }
});

createServer(async (_, response) => {
  isHealed = true;
  // TCP can take two minutes to notice the heal.
  await Promise.race([Promise.all(loops), sleep(180_000)]);
  for (const name in states) always(`${name} works after the heal`, states[name] === "works", states);
  // A failed round can leave a command on a dead connection, until the keepalive fires.
  for (let waited = 0; pool.clientsInUse > 0 && waited < 90; waited++) await sleep(1000);
  always("the pool gets its clients back", pool.clientsInUse === 0, { inUse: pool.clientsInUse });
  response.end();
}).listen(8080, "127.0.0.1", () => log("connected"));
