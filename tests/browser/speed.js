// Prints the CPU time of keys on the page with over 500,000 rows. It is that of the page's main thread: script, layout and paint.

const { fileAddress, launch } = require("./browser.js");

const ROUNDS = 5;

/** Each series begins in all events, with an empty search. */
const SERIES = {
  "an arrow or a page down": ["ArrowDown", "ArrowUp", "PageDown", "PageDown"],
  "the ends, and the evidence": ["Home", "n", "End", "p"],
  "a zoom": ["+", "+", "-", "-"],
  "a letter of a common text": ["/", ..."an odd step"],
  "a letter of a rare text": ["/", ..."order 4711 of", "Backspace", "Backspace"],
  "a letter of a missing text": ["/", ..."e z", "Backspace", "Backspace", ..."rror"],
  "the next and the previous match": ["/", ..."9 of customer 976", "Enter", "Enter", "Shift+Enter"],
};

async function main() {
  const browser = await launch();
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const cpuMs = async () => {
    await page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
    return (await session.send("Performance.getMetrics")).metrics.find((it) => it.name === "TaskDuration").value * 1000;
  };
  await page.goto(`${fileAddress("long")}#scope=all`, { timeout: 0 });
  console.log(`${await page.evaluate("rows.count")} rows open in ${((await cpuMs()) / 1000).toFixed(1)} s\n`);
  console.log("| key | median | slowest |\n|---|--:|--:|");
  for (const [name, keys] of Object.entries(SERIES)) {
    const times = [];
    for (let round = 0; round < ROUNDS; round++) {
      await page.evaluate("filter({ ...NO_FILTERS, search: '' }, rows.count >> 1), focusEvents()");
      for (const key of keys) {
        const start = await cpuMs();
        await page.keyboard.press(key);
        times.push((await cpuMs()) - start);
      }
    }
    times.sort((one, other) => one - other);
    console.log(`| ${name} | ${times[times.length >> 1].toFixed(0)} ms | ${times.at(-1).toFixed(0)} ms |`);
  }
  await browser.close();
}

main();
