// A reporter for Jest. Before version 29.6, it learns only the results.
"use strict";

const { relative } = require("node:path");
const listener = require("./listener.cjs");

const nameOf = (file, test) => [relative(".", file.path), ...test.ancestorTitles, test.title].join(" > ");

module.exports = class {
  constructor() {
    listener.keepFromChildren();
    listener.endAtExit();
  }

  onTestCaseStart(file, test) {
    listener.start(nameOf(file, test));
  }

  onTestResult(file, { testExecError }) {
    if (testExecError) listener.fail(relative(".", file.path), testExecError);
  }

  onTestCaseResult(file, test) {
    // jest-jasmine2 never gets here, and then only Jest's own report has the results.
    listener.begin();
    const name = nameOf(file, test);
    if (test.status === "failed") listener.fail(name, test.failureMessages[0]);
    else if (test.status === "passed") listener.pass(name);
    else listener.skip(name);
  }
};
