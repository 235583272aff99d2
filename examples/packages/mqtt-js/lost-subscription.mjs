// Shows on the real kernel that a persistent session stays without subscriptions if one resubscription is cut short.
// Usage: node lost-subscription.mjs [subscribe|connack|none], with the packet that is lost. Exit code 1 shows the bug.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import mqtt from "mqtt";

const [HOST, BROKER, PROXY] = ["127.0.0.1", 26210, 26211];
const FIRST_BYTES = { subscribe: 0x82, connack: 0x20 };
const log = (line) => process.stdout.write(`${line}\n`);

const folder = mkdtempSync(`${tmpdir()}/mqtt-`);
writeFileSync(`${folder}/broker.conf`, `listener ${BROKER} ${HOST}\nallow_anonymous true\n`);
const start = () => spawn("mosquitto", ["-c", `${folder}/broker.conf`], { stdio: "ignore" });
let broker = start();
process.on("exit", () => {
  broker.kill();
  rmSync(folder, { recursive: true });
});
sleep(30_000).then(() => process.exit(2));

let doomed;
net.createServer((near) => {
  const far = net.connect(BROKER, HOST);
  for (const [from, to] of [[near, far], [far, near]]) {
    from.on("error", () => {}).on("close", () => to.destroy());
    from.on("data", (data) => {
      if (data[0] !== doomed) return to.write(data);
      doomed = undefined;
      log("the proxy loses the packet, and closes the connection");
      from.destroy();
    });
  }
}).listen(PROXY, HOST);

let hasReceived = false;
const client = mqtt.connect(`mqtt://${HOST}:${PROXY}`, { clientId: "durable", clean: false });
client.on("connect", ({ sessionPresent }) => log(`connected, session present: ${sessionPresent}`));
client.on("message", () => (hasReceived = true));
await new Promise((resolve) => client.once("connect", resolve));
await client.subscribeAsync("news", { qos: 1 });

log("the broker restarts without its sessions");
doomed = FIRST_BYTES[process.argv[2] ?? "subscribe"];
broker.kill();
await once(broker, "exit");
broker = start();
await sleep(6000);

log(`subscribe() again returns ${JSON.stringify(await client.subscribeAsync("news", { qos: 1 }))}`);
await client.publishAsync("news", "hello", { qos: 1 });
await sleep(2000);
log(hasReceived ? "the message has arrived" : "BUG: the client is connected, and the message has not arrived");
process.exit(hasReceived ? 0 : 1);
