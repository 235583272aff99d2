// A reporter for Vitest hears of a start only after the test has run. So this one adds a setup file to each project.
import { fileURLToPath } from "node:url";

import listener from "./listener.cjs";

export default class {
  files = () => [];

  onInit(vitest) {
    // A browser cannot print our lines, and the setup file needs version 2.
    const configs = vitest.projects.map((project) => project.config);
    if (configs.some((config) => config.browser?.enabled) || !(parseInt(vitest.version) >= 2)) return;
    const setup = fileURLToPath(new URL("vitest-setup.mjs", import.meta.url));
    for (const config of configs) config.setupFiles = [setup, ...config.setupFiles];
    this.files = () => vitest.state.getFiles();
    listener.keepFromChildren();
    listener.begin();
    listener.endAtExit();
  }

  // A file or a group can fail outside of its tests, for example in `afterAll`.
  onTestRunEnd() {
    const report = (group, name) => {
      if (group.result?.errors?.length) listener.fail(name, group.result.errors[0]);
      for (const task of group.tasks) if (task.tasks) report(task, `${name} > ${task.name}`);
    };
    for (const file of this.files()) report(file, file.name);
    this.files = () => [];
  }

  // Its name before version 3.
  onFinished() {
    this.onTestRunEnd();
  }
}
