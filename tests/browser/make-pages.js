// Usage: node make-pages.js PROGRAMS FOLDER [NAME...]
//
// Writes a page of each kind, or the named ones, as the manual makes it. PROGRAMS is the folder of `squall` and `xtask`.

const { spawnSync } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");

const root = path.join(__dirname, "../..");
const [programs, pages] = process.argv.slice(2, 4).map((folder) => path.resolve(folder));
const names = process.argv.slice(4);

/** Runs a script in a project with these files. A campaign that finds a bug fails, so only the last command must succeed. */
function project(name, files, script) {
  if (names.length > 0 && !names.includes(name)) return;
  const cwd = path.join(pages, name);
  fs.rmSync(cwd, { recursive: true, force: true });
  fs.mkdirSync(cwd, { recursive: true });
  for (const [file, text] of Object.entries({ "Cargo.lock": "", ...files })) fs.writeFileSync(path.join(cwd, file), text);
  // Only Debian's own Python has its packages.
  const env = { ...process.env, PATH: `${programs}:/usr/bin:${process.env.PATH}`, ROOT: root, PAGE: `--no-open --out ../${name}.html` };
  const { status, stdout, stderr } = spawnSync("sh", ["-c", script], { cwd, env, encoding: "utf8" });
  if (status !== 0) throw new Error(`${name} ends with ${status}:\n${stdout}${stderr}`);
}

/** Returns the files of a page of the manual, before any change. */
function filesOf(page) {
  const blocks = fs.readFileSync(path.join(root, "docs", page), "utf8").matchAll(/\*\*`([^`]+)`\*\*\n\n```(?!diff)\w*\n(.*?)```/gs);
  return Object.fromEntries([...blocks].reverse().map(([, name, text]) => [name, text]));
}

project("canary", {}, "xtask fuzz canary --base 1 --out cases; xtask view cases/canary/*.json --why $PAGE");

project("redis", {}, `
  squall init -- redis-server --appendonly yes
  squall fuzz redis.toml --seeds 20 --base 6 --shrink-time 10m
  squall view redis.toml sim-seeds/redis/*.json $PAGE`);

project("sentinel", {}, `
  cp -r "$ROOT"/examples/sentinel/. .
  squall view sentinel.toml --seed 1 --without pause,partition,clock_rate --with 'at 15s cut off primary1+c1 for 20s' $PAGE`);

project("campaign", filesOf("guides/servers/automatic-checks.md"), `
  squall fuzz api.toml --seeds 3 --base 1 --html html
  cp "$(grep -l '"FAIL","a request was left half done' html/api-*.html)" ../half-done.html`);

project("untested", { "idle.toml": "duration = '1s'\nnodes.db.command = ['sleep', '99']" }, `
  squall fuzz idle.toml --seeds 20 --base 1 --html html; test $? = 4`);

project("race", filesOf("tutorials/races.md"), "squall fuzz api.toml --seeds 1 --base 1; squall view api.toml sim-seeds/api/*.json $PAGE");

project("flaky", filesOf("guides/flaky-tests.md"), `
  squall test --seeds 40 --base 1 -- pytest-3 test_worker.py
  squall view sim-seeds/tests/*.json $PAGE`);

// It exits 220,000 events after its crash, and prints a new line in each. That gives a page with over 500,000 rows.
const COUNTER = `
import os, sys, time
has_crashed = os.path.exists("booted")
open("booted", "w").close()
os.fsync(os.open(".", os.O_RDONLY))
with open("orders", "w") as orders: orders.write("none yet")
os.sync()
for step in range(220_000):
    print(f"step {step} has stored order {step * 7919 % 1_000_003} of customer {step % 977}", flush=True)
    if step % 2: print("an odd step", flush=True)
    time.sleep(0.002)
sys.exit(1) if has_crashed else time.sleep(999)`;
project("long", { "counter.py": COUNTER, "long.toml": "duration = '600s'\nfaults.only = ['crash']\nnodes.db.command = ['python3', 'counter.py']" }, `
  squall view long.toml --seed 1 --without crash --with 'at 2.5s crash db1 for 1s' $PAGE`);

// The last read misses an element that was added 1,500 operations earlier. One addition lasts for 600 of these.
const operation = (client, name, value, result = value) => `${client} :invoke :${name} ${value}\n${client} :ok :${name} ${result}\n`;
const additions = (from, count) => Array.from({ length: count }, (_, at) => operation(at % 3, "add", from + at)).join("");
const all = Array.from({ length: 1501 }, (_, at) => at).filter((value) => value !== 7);
const history = `${additions(0, 900)}9 :invoke :add 1500\n${additions(900, 600)}9 :ok :add 1500\n${operation(4, "read", "nil", `[${all.join(" ")}]`)}`;
project("history", { "history.txt": history }, "squall history history.txt --view $PAGE; test $? = 1");
