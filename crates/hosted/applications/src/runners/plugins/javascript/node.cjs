// Follows the tests of `node --test`, and runs those that Squall lists. Every process of Node.js loads this file.
//
// A reporter would hear of a start only after the test has run, and could select no test. So this file wraps the runner's own class.
"use strict";

if (!process.env.SQUALL_TAP) {
  if (process.env.NODE_TEST_CONTEXT) listen();
  else if (process.execArgv.includes("--test")) require("./listener.cjs").endAtExit();
}

function listen() {
  const { readFileSync } = require("node:fs");
  const listener = require("./listener.cjs");
  const file = require("node:path").relative(".", process.argv[1] ?? "");
  listener.keepFromChildren();
  listener.begin();

  const read = (path) => path && readFileSync(path, "utf8").split("\n");
  const [wanted, skipped] = [read(process.env.SQUALL_TESTS), read(process.env.SQUALL_SKIPPED)];
  if (wanted?.every((line) => line.includes(" > ") && !line.startsWith(`${file} > `))) process.exit(0);

  const titles = (test) => (test.parent ? [...titles(test.parent), test.name] : []);
  const nameOf = (test) => listener.collapse([file, ...titles(test)].join(" > "));
  // Squall numbers the tests that share a name, and a JUnit report has only the innermost title.
  const isIn = (lines, test) =>
    lines.some((line) => [line, line.replace(/ \(\d+\)$/, "")].includes(nameOf(test)) || line === test.name);
  const isSelected = (test) => (!wanted || isIn(wanted, test)) && !(skipped && isIn(skipped, test));

  // A subtest counts as a part of its parent.
  const isOutermost = (test) =>
    test.constructor.name === "Test" && test.parent && (!test.parent.parent || test.parent.constructor.name === "Suite");
  const errorOf = (test) => {
    const subtest = test.error?.failureType === "subtestsFailed" && test.subtests.find((it) => !it.passed && !it.isTodo);
    return subtest ? errorOf(subtest) : (test.error?.cause ?? test.error);
  };

  const running = new Set();
  let [ending, hasTests, hasFailed] = [undefined, false, false];
  const fail = (name, error) => {
    hasFailed = true;
    listener.fail(name, error);
  };
  // A file can fail outside of its tests, and a file without any is a test itself.
  process.on("exit", (code) => {
    if (code !== 0 && !hasFailed && running.size === 0) fail(file, `it exited with code ${code}`);
    else if (!hasTests) listener.pass(file);
  });
  const reportEnd = () => {
    if (!running.delete(ending)) return;
    if (ending.isTodo || (ending.skipped && ending.passed)) listener.skip(nameOf(ending));
    else if (ending.passed) listener.pass(nameOf(ending));
    else fail(nameOf(ending), errorOf(ending));
  };

  const wrap = (prototype) => {
    const { run, postRun } = prototype;
    prototype.run = function (...rest) {
      if (isOutermost(this) && !this.skipped && !this.filtered) {
        // The end of a test starts the next one.
        reportEnd();
        if (isSelected(this)) {
          running.add(this);
          listener.start(nameOf(this));
        } else {
          Object.assign(this, { fn() {}, skipped: true, expectedAssertions: null });
        }
      }
      return run.apply(this, rest);
    };
    prototype.postRun = function (...rest) {
      // A hook of the group has failed.
      if (this.constructor.name === "Suite" && this.error?.failureType === "hookFailed") fail(nameOf(this), errorOf(this));
      if (!running.has(this)) return postRun.apply(this, rest);
      ending = this;
      postRun.apply(this, rest);
      reportEnd();
    };
  };

  // Node.js does not export the class, but each test is an asynchronous resource. The first one is the root.
  const hook = require("node:async_hooks").createHook({
    init(_id, type, _trigger, resource) {
      if (type !== "Test") return;
      hook.disable();
      hasTests = true;
      wrap(Object.getPrototypeOf(resource));
    },
  });
  hook.enable();
}
