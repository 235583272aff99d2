// Shows on the real kernel that a publish with QoS 0 never ends if its connection closes before the socket drains.
// Usage: node hanging-publish.mjs [calm]. Without `calm`, the broker pauses for 5 s. Exit code 1 shows the bug.
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import mqtt from "mqtt";

const [HOST, PORT] = ["127.0.0.1", 26212];
const log = (line) => process.stdout.write(`${line}\n`);

const folder = mkdtempSync(`${tmpdir()}/mqtt-`);
writeFileSync(`${folder}/broker.conf`, `listener ${PORT} ${HOST}\nallow_anonymous true\nmax_packet_size 30000000\n`);
const broker = spawn("mosquitto", ["-c", `${folder}/broker.conf`], { stdio: "ignore" });
process.on("exit", () => {
  broker.kill("SIGKILL");
  rmSync(folder, { recursive: true });
});
sleep(30_000).then(() => process.exit(2));

const client = mqtt.connect(`mqtt://${HOST}:${PORT}`, { keepalive: 2 });
await new Promise((resolve) => client.once("connect", resolve));

const open = new Set();
function publish(name, payload) {
  open.add(name);
  client.publish("news", payload, () => open.delete(name));
}
// The socket is destroyed by then, but the client still counts as connected.
client.once("error", (error) => publish(`a small message after "${error.message}"`, "hello"));

if (process.argv[2] !== "calm") broker.kill("SIGSTOP");
publish("a message that fills the socket", "x".repeat(20_000_000));
await sleep(5000);
broker.kill("SIGCONT");
await sleep(6000);

await client.publishAsync("news", "hello", { qos: 1 });
log(`the client works; calls without a callback: ${[...open].join("; ") || "none"}`);
process.exit(open.size ? 1 : 0);
