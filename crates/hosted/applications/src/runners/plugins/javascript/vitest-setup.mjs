// Runs in each worker of Vitest, before its tests.
import { beforeEach } from "vitest";

import listener from "./listener.cjs";

// The outermost suite is the file.
const titles = (task) => (task && task !== task.file ? [...titles(task.suite), task.name] : []);

beforeEach(({ task, onTestFinished }) => {
  const name = [task.file.name, ...titles(task)].join(" > ");
  const earlierErrors = task.result?.errors?.length ?? 0;
  listener.start(name);
  // In older versions, a test that skips itself does not reach `onTestFinished`.
  let hasSkipped = false;
  const { skip } = task.context;
  task.context.skip = (...reasons) => {
    try {
      return skip(...reasons);
    } catch (signal) {
      hasSkipped = true;
      listener.skip(name);
      throw signal;
    }
  };
  onTestFinished(() => {
    const { state, pending, errors } = task.result;
    if (hasSkipped) return;
    if (pending || state === "skip") listener.skip(name);
    // `test.fails` expects a failure.
    else if ((state === "fail") === Boolean(task.fails)) listener.pass(name);
    else listener.fail(name, errors?.[earlierErrors] ?? "expected that the test fails");
  });
});
