// A reporter for Vitest hears of a start only after the test has run. So this one only adds a setup file to each project.
import { fileURLToPath } from "node:url";

import listener from "./listener.cjs";

export default class {
  onInit(vitest) {
    const setup = fileURLToPath(new URL("vitest-setup.mjs", import.meta.url));
    const configs = vitest.projects.map((project) => project.config).filter((config) => !config.browser?.enabled);
    for (const config of configs) config.setupFiles = [setup, ...config.setupFiles];
    if (configs.length > 0) listener.begin();
  }
}
