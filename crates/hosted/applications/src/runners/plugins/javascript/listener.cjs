// Prints the start and the result of each test at once. `listener.rs` reads these lines.
"use strict";

// A test may replace these with mocks.
const { openSync, writeSync } = require("node:fs");

// Runners hold back the output of their workers, so this goes straight to that of the command.
const stream = openSync("/proc/1/fd/2", "a");

// A test may start a runner of its own, whose results are not those of the suite.
function keepFromChildren() {
  process.env.SQUALL_TAP = "1";
  process.env.NODE_OPTIONS = (process.env.NODE_OPTIONS ?? "").replace(`--require=${__dirname}/node.cjs`, "").trim();
}

const collapse = (name) => String(name).trim().replace(/\s+/g, " ");
const say = (word, name = "", details = "") => writeSync(stream, `\n# squall ${word} ${collapse(name)}\n${details}`);

function describe(error) {
  const [message, stack] = [String(error?.message ?? error), String(error?.stack ?? "")];
  const isOfLibrary = (line) => /^\s+at /.test(line) && /node_modules|node:|squall-plugins|<anonymous>\)|\(index \d+\)/.test(line);
  const lines = (stack.includes(message) ? stack : `${message}\n${stack}`).split("\n");
  return lines.filter((line) => line.trim() && !isOfLibrary(line)).map((line) => `# squall | ${line}\n`).join("");
}

module.exports = {
  collapse,
  keepFromChildren,
  // Between these two, Squall ignores the runner's own report.
  begin: () => say("listens"),
  endAtExit: () => process.on("exit", () => say("ends")),
  start: (name) => say("started", name),
  pass: (name) => say("passed", name),
  skip: (name) => say("skipped", name),
  fail: (name, error) => say("failed", name, describe(error)),
};
