// Shows without Squall that `close()` never settles if the connection ends while a command is pending.
// Usage: node close-hangs.mjs [--no-fault]. The exit code is 1 if the bug shows.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "redis";

const PORT = 26400;
const hasFault = !process.argv.includes("--no-fault");

/** Tells whether `close()` or the pending command hangs, once `disturb` has acted on the server. */
async function hangs(title, disturb) {
  const dir = mkdtempSync(join(tmpdir(), "close-hangs-"));
  const server = spawn("redis-server", ["--bind", "127.0.0.1", "--port", PORT, "--dir", dir, "--save", ""]);
  const exited = once(server, "exit");
  try {
    // A server that cannot bind its port must not leave us talking to another one.
    let output = "";
    await new Promise((resolve, reject) => {
      server.stdout.on("data", (text) => (output += text).includes("Ready to accept") && resolve());
      exited.then(() => reject(new Error(output)), reject);
    });
    const client = await createClient({ url: `redis://127.0.0.1:${PORT}` }).on("error", () => {}).connect();
    const states = { command: "pending", close: "pending" };
    const follow = (name, promise) =>
      promise.then(() => (states[name] = "resolved"), (error) => (states[name] = `rejected (${error.message})`));

    await disturb(server, () => {
      follow("command", client.blPop("list", 2));
      follow("close", client.close());
      return sleep(500);
    });
    // This outlasts the timeouts of BLPOP and of the client.
    await sleep(8000);
    process.stdout.write(`${title}: BLPOP is ${states.command}, close() is ${states.close}\n`);
    client.destroy();
    return Object.values(states).includes("pending");
  } finally {
    server.kill("SIGKILL");
    await exited;
    rmSync(dir, { recursive: true });
  }
}

const afterFin = await hangs("shutdown", async (server, close) => {
  await close();
  if (hasFault) server.kill("SIGTERM");
});
// The kernel resets the connection of a process that dies with unread data.
const afterReset = await hangs("reset", async (server, close) => {
  server.kill("SIGSTOP");
  await close();
  server.kill(hasFault ? "SIGKILL" : "SIGCONT");
});
process.exitCode = afterFin || afterReset ? 1 : 0;
