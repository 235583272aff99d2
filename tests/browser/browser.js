// Opens the pages of `make-pages.js`, whose folder is in the variable PAGES.

const { execFileSync } = require("node:child_process");
const path = require("node:path");
const { pathToFileURL } = require("node:url");
const { chromium } = require("playwright-core");

const PAGES = path.resolve(process.env.PAGES);

function launch() {
  const executablePath = execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim();
  return chromium.launch({ executablePath, args: ["--disable-background-networking", "--disable-component-update", "--disable-sync"] });
}

const fileAddress = (name) => pathToFileURL(path.join(PAGES, `${name}.html`)).href;

module.exports = { PAGES, fileAddress, launch };
