// Uses three clients through the faults, and checks after the heal what the README of MQTT.js promises.
import { appendFileSync, existsSync, writeFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import mqtt from "mqtt";

function always(message, offenders) {
  const record = { message, condition: !offenders.length, details: offenders.slice(0, 10) };
  appendFileSync("/dev/assertions", `${JSON.stringify({ antithesis_assert: record })}\n`);
}

const log = (line) => process.stdout.write(`${line}\n`);
const open = new Set();
// Resolves to whether the call has succeeded.
async function call(name, promise) {
  open.add(name);
  const isOk = await promise.then(() => true, (error) => void log(`${name}: ${error.message}`));
  open.delete(name);
  return isOk;
}

// A lost session excuses all earlier messages, and those until the subscriber is back.
let round = 0, lostAt = 0, judgedFrom = Infinity;
function connect(clientId, clean) {
  const client = mqtt.connect("mqtt://broker1", {
    clientId, clean, protocolVersion: Number(process.argv[2]), keepalive: 10, connectTimeout: 10_000,
    properties: { sessionExpiryInterval: clean ? 0 : 0xffffffff },
  });
  client.received = new Map();
  client.on("message", (topic, payload) => {
    const name = `${topic} ${payload}`;
    client.received.set(name, (client.received.get(name) ?? 0) + 1);
    if (!clean && Number(payload) > lostAt) judgedFrom = Math.min(judgedFrom, round + 1);
  });
  client.on("connect", ({ sessionPresent }) => {
    log(`${clientId} is connected, session present: ${sessionPresent}`);
    if (!clean && !sessionPresent) [lostAt, judgedFrom] = [round, Infinity];
  });
  return client.on("error", (error) => log(`${clientId}: ${error.message}`));
}

const [publisher, durable, clean] = [connect("publisher", false), connect("durable", false), connect("clean", true)];
for (const client of [durable, clean]) {
  while (!(await client.subscribeAsync("qos/+", { qos: 2 }).catch(() => false))) await sleep(1000);
}
log("subscribed");

const acknowledged = [];
function publish() {
  const number = ++round;
  for (const qos of [0, 1, 2]) {
    const name = `qos/${qos} ${number}`;
    call(`publish ${name}`, publisher.publishAsync(`qos/${qos}`, `${number}`, { qos }))
      .then((isOk) => isOk && qos && acknowledged.push({ name, number }));
  }
}

// Subscriptions come and go. An application repeats a call that has failed.
const topics = [];
let isChanging = false;
async function change() {
  isChanging = true;
  const topic = `extra/${round}`;
  while (!(await call(`subscribe ${topic}`, clean.subscribeAsync(topic, { qos: 1 })))) await sleep(1000);
  topics.push(topic);
  if (topics.length > 2) await call(`unsubscribe ${topics[0]}`, clean.unsubscribeAsync(topics.shift()));
  await call(`publish ${topic}`, clean.publishAsync(topic, "0", { qos: 1 }));
  isChanging = false;
}

while (!existsSync("healed")) {
  publish();
  if (!isChanging && round % 4 === 0) change();
  await sleep(500);
}

async function eventually(message, offenders) {
  for (let tries = 0; tries < 40 && offenders().length; tries++) await sleep(3000);
  always(message, offenders());
}
function silent(client, wanted) {
  const missing = wanted.filter((topic) => !client.received.has(`${topic} new`));
  for (const topic of missing) publisher.publish(topic, "new", { qos: 1 });
  return missing;
}

// The client "automatically tries to reconnect when the connection is dropped".
const clients = [publisher, durable, clean];
await eventually("each client reconnects", () => clients.filter((c) => !c.connected).map((c) => c.options.clientId));
// A callback is "fired when the QoS handling completes", "on suback" or "on unsuback".
await eventually("each call ends", () => [...open]);
// "If connection is broken and reconnects, subscribed topics are automatically subscribed again".
await eventually("a clean session has its subscriptions", () => silent(clean, ["qos/new", ...topics]));
await eventually("a persistent session has its subscriptions", () => silent(durable, ["qos/new"]));
// QoS 1 is "received at least once", and QoS 2 "exactly once".
const owed = () => acknowledged.filter(({ number }) => number >= judgedFrom).map(({ name }) => name);
await eventually("an acknowledged message arrives", () => owed().filter((name) => !durable.received.has(name)));
always("QoS 2 has no duplicates", owed().filter((name) => name.startsWith("qos/2") && durable.received.get(name) > 1));
clients.forEach((client) => call(`end ${client.options.clientId}`, client.endAsync()));
await eventually("each client ends", () => [...open]);
writeFileSync("judged", "");
await sleep(3_600_000);
