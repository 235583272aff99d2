// A reporter for Mocha.
"use strict";

const listener = require("./listener.cjs");

module.exports = function (runner) {
  // Mocha tells that a test has passed before it runs `afterEach`, which can still fail it.
  let passed;
  const flush = () => {
    if (passed) listener.pass(passed.fullTitle());
    passed = undefined;
  };
  const fail = (runnable, error) => {
    const test = runnable.type === "hook" ? (runnable.ctx?.currentTest ?? runnable) : runnable;
    if (test === passed) passed = undefined;
    flush();
    listener.fail(test.fullTitle(), error);
  };

  listener.keepFromChildren();
  listener.begin();
  listener.endAtExit();
  for (const event of ["suite", "suite end", "test", "end"]) runner.on(event, flush);
  runner.on("test", (test) => test.pending || listener.start(test.fullTitle()));
  runner.on("pass", (test) => (passed = test));
  runner.on("pending", (test) => listener.skip(test.fullTitle()));
  runner.on("retry", fail);
  runner.on("fail", fail);
};
