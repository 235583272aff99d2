// The pages of `view`, `fuzz --html` and `history --view`, as a reader uses them.

/* global document, getComputedStyle, innerHeight, innerWidth, pendingAddress, requestAnimationFrame */

const assert = require("node:assert/strict");
const fs = require("node:fs");
const http = require("node:http");
const path = require("node:path");
const { after, before, test } = require("node:test");
const { PAGES, fileAddress, launch } = require("./browser.js");

/** As a CI job would publish the pages. */
const server = http.createServer(({ url }, response) => {
  fs.readFile(path.join(PAGES, decodeURIComponent(url)), (error, page) => response.writeHead(error ? 404 : 200, { "content-type": "text/html" }).end(page));
});
const httpAddress = (name) => `http://127.0.0.1:${server.address().port}/${name}.html`;

let browser;
before(async () => {
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  browser = await launch();
});
after(async () => {
  await browser.close();
  server.close();
});

/** Opens a page for one test, which fails if the page has an error or asks for anything else. */
async function open(context, name, { width = 1280, address = fileAddress, hash = "", colorScheme } = {}) {
  const page = await browser.newPage({ viewport: { width, height: 800 }, colorScheme });
  const problems = [];
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => problems.push(error.stack));
  page.on("console", (message) => problems.push(message.text()));
  page.on("request", (request) => request.isNavigationRequest() || problems.push(request.url()));
  context.after(async () => {
    await page.close();
    assert.deepEqual(problems, []);
  });
  await page.goto(address(name) + hash);
  return page;
}

const text = async (page, selector) => (await page.innerText(selector)).replace(/\s+/g, " ").trim();
const texts = async (page, selector) => (await page.locator(selector).allInnerTexts()).map((it) => it.replace(/\s+/g, " ").trim());
const choose = (page, scope) => page.getByLabel(scope).check();
const focused = (page) => page.evaluate(() => document.activeElement.id);

/** The address follows the view after a short delay. */
async function reload(page) {
  await page.waitForFunction(() => pendingAddress === null);
  await page.reload();
}

/** Whether the middle of an element is in the window, and nothing covers or clips it there. */
async function isInView(page, selector) {
  // The first frame of a page replaces its rows.
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
  return page.locator(selector).first().evaluate((element) => {
    const { left, right, top, bottom } = element.getBoundingClientRect();
    const [x, y] = [Math.max(left, 0) + Math.min(right - Math.max(left, 0), 80) / 2, (top + bottom) / 2];
    return y < innerHeight && x < innerWidth && element.contains(document.elementFromPoint(x, y));
  });
}

/** Returns all that the address must restore. */
function viewOf(page) {
  return page.evaluate(() => {
    const all = (selector, value) => [...document.querySelectorAll(selector)].map(value);
    return {
      moment: all("#when, #what", (it) => it.textContent),
      counts: all("#count, #from, #to", (it) => it.textContent),
      row: document.querySelector("#rows .selected")?.id,
      controls: all("input, select", (it) => [it.value, it.checked]),
      lanes: all("#lanes button", (it) => it.ariaPressed),
    };
  });
}

/** Returns the next rows with a text. */
async function search(page, wanted, count) {
  await page.fill("#search", wanted);
  const found = [];
  while (found.length < count) {
    await page.keyboard.press("Enter");
    found.push(await text(page, "#rows .selected"));
  }
  return found;
}

/** Clicks each link of the heading and the log, and each link of the side panel at each of these rows. Returns their number. */
async function followLinks(page, hashes) {
  const start = page.url().split("#")[0];
  const followed = new Set();
  for (const hash of hashes) {
    const go = () => page.goto(start + hash);
    await go();
    const links = await page.locator("a").evaluateAll((all) => all.map((it) => [it.hash, it.textContent]));
    for (const [index, [target, name]] of links.entries()) {
      if (followed.has(target + name)) continue;
      followed.add(target + name);
      await page.locator("a").nth(index).dispatchEvent("click");
      const { moment: [when, what], row } = await viewOf(page);
      const place = `${name} (${target}) at ${start}${hash}`;
      assert.equal(when.split("event ")[1], /event=(\d+)/.exec(target)[1], place);
      assert.ok(row, place);
      // A link names a row, only its time, or a state that the row has set.
      if (/^\d+\.\d{3}s( |$)/.test(name)) assert.ok(`${when.split(",")[0]} ${what}`.startsWith(name), `${place} leads to ${when} ${what}`);
      const view = await viewOf(page);
      await reload(page);
      assert.deepEqual(await viewOf(page), view, place);
      assert.ok(await isInView(page, "#rows .selected .time"), place);
      await go();
    }
  }
  return followed.size;
}

for (const [name, address] of [["canary", fileAddress], ["redis", httpAddress], ["race", fileAddress], ["flaky", httpAddress]]) {
  test(`each link of ${name} leads to what it names, also after a reload`, async (context) => {
    const page = await open(context, name, { address });
    // A page without a story has only its evidence.
    const hashes = await page.evaluate("[...new Set([...story.keys(), ...evidence])].map((row) => `#${rowAddress(row)}`)");
    const count = await followLinks(page, hashes);
    context.diagnostic(`${count} links`);
    assert.ok(count > 20, `only ${count} links`);
  });
}

test("a match outside of the story survives a reload", async (context) => {
  const page = await open(context, "sentinel");
  await choose(page, "all events");
  const [found] = await search(page, "+switch-master", 1);
  assert.match(found, /\| .*\+switch-master/);
  await reload(page);
  assert.equal(await text(page, "#rows .selected"), found);
  assert.ok(await isInView(page, "#rows .selected .time"));
});

test("the browser's button leads back from a link", async (context) => {
  const page = await open(context, "redis");
  const view = await viewOf(page);
  await page.click("#links a >> nth=-1");
  assert.notDeepEqual(await viewOf(page), view);
  await page.goBack();
  assert.deepEqual(await viewOf(page), view);
});

test("all causes contain the whole story", async (context) => {
  const page = await open(context, "redis");
  const [value] = /\d{6,}/.exec(await text(page, "#explanation"));
  await choose(page, "all causes");
  const found = (await search(page, value, 6)).join("\n");
  for (const step of [`invokes #\\d+ add ${value}`, `redis1 from c\\d.*SADD squall:set ${value}`, `add ${value} is answered ok`]) assert.match(found, new RegExp(step));
  assert.match((await search(page, "incr.aof", 12)).join("\n"), /writes \d+ bytes/);

  const sentinel = await open(context, "sentinel");
  await choose(sentinel, "all causes");
  assert.match((await search(sentinel, "cut off primary1+c1", 1))[0], /^15\.900s .*cut off/);
  assert.ok(await sentinel.evaluate("[...story.keys()].every(isShown) && shown.length < rows.count"));
});

test("a long run keeps its story, says what is cut, and zooms", async (context) => {
  const page = await open(context, "long");
  assert.ok((await page.evaluate("rows.count")) > 500_000);
  assert.match(await text(page, "#rows .selected"), /^2\.600s db1 crashes/);
  assert.match(await text(page, "#cut"), /leaves out [\d,]+ events/);
  await choose(page, "all events");
  assert.match((await search(page, "leaves out", 1))[0], /this page leaves out [\d,.]+ (k )?events from [\d.]+s to [\d.]+s/);
  await page.keyboard.press("Escape");
  await page.keyboard.press("End");
  assert.ok(await isInView(page, "#rows .selected .time"));
  // The program has synced the folder of one file, and then the whole disk.
  assert.doesNotMatch(await text(page, "#state"), /unsynced/);

  const { x, y, width } = await page.locator("#strip").boundingBox();
  const end = Number.parseFloat(await text(page, "#to"));
  await page.mouse.move(x + width / 2, y + 9);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.6, y + 9);
  await page.mouse.up();
  const [from, to] = (await texts(page, "#from, #to")).map(Number.parseFloat);
  assert.ok(Math.abs(from / end - 0.5) < 0.01 && Math.abs(to / end - 0.6) < 0.01, `${from} to ${to} of ${end}`);
  await page.keyboard.press("Home");
  assert.ok(Math.abs(Number.parseFloat(await text(page, "#when")) - from) < 0.01);
});

test("a campaign begins with its verdict and its findings", async (context) => {
  const page = await open(context, "campaign/html/api", { address: httpAddress });
  assert.match(await text(page, "h1"), /^FAIL api: 3 failed/);
  const findings = await texts(page, "section h2 a");
  assert.deepEqual([findings.length, await isInView(page, "section:nth-of-type(3) a")], [4, true]);
  const colour = (selector) => page.locator(selector).first().evaluate((it) => getComputedStyle(it).color);
  assert.equal(new Set(await Promise.all(["bad", "doubt", "good"].map((grade) => colour(`td .${grade}`)))).size, 3);
  assert.match(await text(page, "td .doubt"), /not judged/);
  for (const finding of findings) {
    await page.getByRole("link", { name: finding }).click();
    assert.equal(await text(page, "h1"), `${finding === "a request hung" ? "INCIDENT" : "FAIL"} api: ${finding}`);
    await page.goBack();
  }
  assert.match(await text(await open(context, "untested/html/idle"), "h1"), /^UNTESTED idle: /);
});

test("the search reads what the rows show, and offers wider matches", async (context) => {
  const page = await open(context, "sentinel");
  for (const wanted of ["primary1", "15.900", "15.900s * ITEM 1", "messages lost"]) {
    assert.ok((await search(page, wanted, 1))[0].toLowerCase().includes(wanted.toLowerCase()), wanted);
    assert.equal(await text(page, "#count"), `${await page.locator(".row.match").count()} found`);
  }
  await page.fill("#search", "+switch-master");
  assert.equal(await text(page, "#count"), "0 found");
  assert.match(await text(page, "#wider"), /^\d+ in all events/);
  await page.click("#wider");
  assert.match(await text(page, "#rows .selected"), /\+switch-master/);
});

test("the search finds each match once, in both directions and under any filter", async (context) => {
  const page = await open(context, "sentinel");
  for (const filters of ["{ scope: 'all' }", "{ scope: 'causes', lanes: [1, 3] }", "{ kind: 'operation' }"]) {
    for (const wanted of ["add 1", "7s c1", "sdown"]) {
      const [expected, forwards, backwards] = await page.evaluate(`{
        filter({ ...NO_FILTERS, ...${filters}, search: "${wanted}" });
        const all = [...shown].filter((row) => rows.line(row).toLowerCase().includes("${wanted}"));
        [all, all.map((_, at) => nextMatch(all.at(at - 1), false)), all.map((_, at) => nextMatch(all[(at + 1) % all.length], true))];
      }`);
      assert.deepEqual([forwards, backwards, await text(page, "#count")], [expected, expected, `${expected.length} found`]);
    }
  }
});

test("no part of an explanation is cut off", async (context) => {
  for (const [name, last] of [["half-done", "value is -10, not -5"], ["flaky", "AssertionError"], ["race", "the usual remedy"]]) {
    const page = await open(context, name);
    assert.ok((await text(page, "header")).includes(last));
    const clipped = (all) => all.filter((it) => getComputedStyle(it).overflowY !== "visible" && it.scrollHeight > it.clientHeight).length;
    assert.equal(await page.locator("header, header *").evaluateAll(clipped), 0);
    assert.ok(await isInView(page, "#replay"));
  }
});

test("a small window keeps both columns and the times", async (context) => {
  const page = await open(context, "half-done", { width: 700 });
  const [mark, heading] = await Promise.all(["response lost", "with the fault"].map((it) => page.locator(".lanes").getByText(it).boundingBox()));
  assert.ok(mark.x >= heading.x && mark.x + mark.width <= 700);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  await page.keyboard.press("Escape");
  assert.ok(await isInView(page, "#rows .selected .time"));
});

test("a race has two lanes, and the rows side by side", async (context) => {
  const page = await open(context, "race");
  assert.deepEqual(await texts(page, ".lanes tr:nth-child(3) td"), ["held here, as on a busy machine", "GET balance → nil"]);
  assert.match(await text(page, ".lanes .marked"), /^GET balance → nil stale/);
  assert.deepEqual(await texts(page, ".data :is(.good, .bad)"), ["20", "10"]);
  assert.match(await text(page, "#rows .selected.evidence"), /a request is held/);
});

test("a flaky test opens at its delay", async (context) => {
  const page = await open(context, "flaky");
  assert.match(await text(page, ".lanes .held"), /thread \d.* waited .*test_worker.py:5/);
  assert.match(await text(page, "#rows .selected.evidence"), /delay: thread/);
  assert.doesNotMatch(await text(page, "header"), /no faults/);
});

test("the address holds the whole view", async (context) => {
  const page = await open(context, "sentinel");
  await choose(page, "all causes");
  await page.selectOption("#kind", "message");
  for (const name of ["primary1", "c1"]) await page.click(`#lanes [title=${name}]`);
  await page.click("#narrower");
  await page.selectOption("#printer", "replica2");
  await page.uncheck("#unusual");
  await search(page, "` &#%=+ä", 1);
  const view = await viewOf(page);
  await reload(page);
  assert.deepEqual(await viewOf(page), view);
  // A colleague opens it, and so does somebody with a damaged one.
  assert.deepEqual(await viewOf(await open(context, "sentinel", { hash: new URL(page.url()).hash })), view);
  const damaged = await open(context, "sentinel", { hash: "#event=1e99&row=-4&scope=x&on=y&time=9_z&kind=%&log=" });
  assert.ok(await isInView(damaged, "#rows .selected .time"));
});

test("the keyboard is enough", async (context) => {
  const page = await open(context, "sentinel");
  await page.keyboard.press("n");
  assert.match(await text(page, "#rows .selected.evidence"), /invokes/);
  await page.keyboard.press("/");
  await page.keyboard.type("tcp");
  const [first, second] = await search(page, "tcp", 2);
  await page.keyboard.press("Shift+Enter");
  assert.deepEqual([await text(page, "#rows .selected"), first === second], [first, false]);
  await page.keyboard.press("Escape");
  assert.deepEqual([await focused(page), await page.inputValue("#search")], ["scroller", "tcp"]);

  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  assert.equal(await focused(page), "scroller");
  await page.focus("#unusual");
  await page.keyboard.press("Tab");
  await page.keyboard.press("ArrowDown");
  assert.deepEqual([await focused(page), await isInView(page, "#lines .selected")], ["lines", true]);
  await page.keyboard.press("Tab");
  assert.ok(await page.evaluate(() => !document.activeElement.closest("#lines")));
});

test("a long log scrolls to its end", async (context) => {
  const page = await open(context, "sentinel", { hash: "#event=1&lines=all" });
  const last = await page.evaluate("`#line${run.printed.at(-1)}`");
  assert.equal(await page.locator(last).count(), 0);
  await page.waitForFunction((line) => (document.getElementById("lines").scrollBy(0, 1e6), document.querySelector(line)), last);
});

test("a long history shows its marked operations at once, and links to them", async (context) => {
  const page = await open(context, "history");
  assert.ok((await isInView(page, ".track .evidence")) && (await isInView(page, ".track .breaks")));
  // This bar begins far to the left.
  assert.ok(await isInView(page, "p:has-text('add 1500')"));
  for (const label of ["add 7", "read"]) {
    await page.click(`.explanation a:has-text("for ${label}")`);
    assert.ok((await text(page, ":target")).includes(label) && (await isInView(page, ":target p")), label);
  }
  assert.equal(await page.locator(".bars > div").evaluateAll((all) => all.filter((it) => it.firstChild.offsetWidth > it.offsetWidth).length), 0);
});

test("each text has enough contrast", async (context) => {
  const lowestContrast = (all) => {
    const luminance = (colour) => {
      const [red, green, blue] = colour.match(/\d+/g).map((it) => (it <= 10 ? it / 3294 : ((it / 255 + 0.055) / 1.055) ** 2.4));
      return 0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05;
    };
    const contrast = (element) => {
      let [behind, opacity] = [element, 1];
      for (let each = element; each; each = each.parentElement) opacity *= getComputedStyle(each).opacity;
      while (getComputedStyle(behind).backgroundColor.startsWith("rgba")) behind = behind.parentElement;
      const ratio = luminance(getComputedStyle(element).color) / luminance(getComputedStyle(behind).backgroundColor);
      return opacity * Math.max(ratio, 1 / ratio);
    };
    return Math.min(...all.filter((it) => [...it.childNodes].some((node) => node.data?.trim())).map(contrast));
  };
  for (const colorScheme of ["light", "dark"]) {
    for (const name of ["sentinel", "race", "history", "campaign/html/api"]) {
      const page = await open(context, name, { colorScheme, hash: "#scope=all&search=tcp" });
      if (name === "sentinel") {
        await page.evaluate("reveal(isCause.indexOf(0))");
        assert.ok(await isInView(page, ".selected.dimmed .time"));
      }
      const lowest = await page.locator("body *").evaluateAll(lowestContrast);
      assert.ok(lowest >= 4.5, `${name} has ${lowest} in ${colorScheme}`);
    }
  }
});

test("an empty list says so, and offers a way out", async (context) => {
  const page = await open(context, "redis");
  await page.selectOption("#kind", "disk");
  await page.click("#lanes [title=c1]");
  assert.match(await text(page, "#empty"), /^No event passes/);
  const view = await viewOf(page);
  await reload(page);
  assert.deepEqual((await viewOf(page)).controls, view.controls);
  await page.click("#reset");
  assert.ok(await isInView(page, "#rows .selected .time"));
});

test("the page has the words of the terminal", async (context) => {
  const page = await open(context, "redis");
  const [file] = fs.readdirSync(path.join(PAGES, "redis/sim-seeds/redis")).filter((name) => name.endsWith(".txt"));
  const report = fs.readFileSync(path.join(PAGES, "redis/sim-seeds/redis", file), "utf8");
  assert.ok(report.includes(await text(page, "#explanation")) && report.includes(await text(page, "#cause dd.fault")));
  assert.match(await text(page, "#cause"), /^heal the moment at which the faults end/);
  assert.doesNotMatch(await text(page, "#rows"), /\bn1\b/);
  await choose(page, "all events");
  await page.fill("#search", "-> n1");
  assert.equal(await text(page, "#count"), "0 found");
});
