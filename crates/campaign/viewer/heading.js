// The top of the page: the broken promise, its cause in a few lines, and the figures of `figure.rs`.

/** What the marks of statements mean. The others say it themselves. */
const MARKS = {
  stale: "stale: the other request changes this",
  waits: "waits for the held request",
  injected: "Squall has injected this error",
};

function showHeading() {
  const [word, headline] = view.verdict;
  const className = { FAIL: "bad", PASS: "good" }[word] ?? "doubt";
  element("verdict").append(make("span", { className }, word), ` ${view.scenario}: ${headline}`);
  element("replay").textContent = view.replay;
  element("plan").hidden = view.plan.length === 0;
  element("plan").firstElementChild.textContent = `The plan: ${view.plan.length} ${view.plan.length === 1 ? "fault" : "faults"}`;
  element("faults").append(...view.plan.map((item) => make("li", {}, item)));
  element("report").hidden = !failure;
  if (!failure) return;
  element("report").lastElementChild.textContent = failure.report;
  element("explanation").textContent = failure.explanation;
  const steps = [...(failure.heal ? [[null, "heal", failure.heal]] : []), ...failure.cause];
  element("cause").append(...steps.flatMap(stepElements));
  showFigures(failure.figures);
}

function stepElements([time, title, text]) {
  const when = time === null ? [] : ["at ", link(seconds(time), rowOfStep(time, title, text)), ", "];
  const className = title === "fault" ? "fault" : "";
  return [make("dt", { className }, title), make("dd", { className }, ...when, text)];
}

/** Several rows can have the time of a line. Its own one is the fault, a log line that it quotes, or a row of the story. */
function rowOfStep(time, title, text) {
  const [first, end] = [time, time + 1].map((nanos) => lowerBound(rows.time, nanos));
  const all = Array.from({ length: end - first }, (_, at) => first + at);
  const isQuoted = (row) => /^\| .*\w/.test(rows.text(row)) && text.includes(rows.text(row).slice(2, 60).trim());
  const isNamed = (row) => text.startsWith(`${rows.name(row)} `);
  const ofFault = [(row) => story.has(row) && ["fault", "process"].includes(rows.kind(row)), (row) => rows.kind(row) === "fault"];
  const ofOthers = [isQuoted, (row) => evidence.has(row) && isNamed(row), (row) => evidence.has(row), (row) => story.has(row), isNamed];
  const found = (title === "fault" ? ofFault : ofOthers).map((fits) => all.find(fits));
  return found.find((row) => row !== undefined) ?? Math.min(first, rows.count - 1);
}

function showFigures(figures) {
  const all = element("figures");
  for (const { text, columns, data, delay } of figures) {
    if (columns) all.append(columnsElement(columns));
    else if (data) all.append(make("div", {}, ...data.rows.map((pair) => pairElement(data.reference, pair))));
    else if (delay) all.append(delayElement(delay));
    else if (all.lastChild?.tagName === "PRE") all.lastChild.append(`\n${text}`);
    else all.append(make("pre", {}, text));
  }
}

/** Two lanes, in which time runs downwards. */
function lanesElement(headings, lines) {
  const head = make("tr", {}, ...headings.map((heading) => make("th", {}, heading)));
  return make("table", { className: "lanes" }, head, ...lines.map((cells) => make("tr", {}, ...cells)));
}

const box = (className, ...children) => make("td", {}, make("div", { className }, ...children));

function columnsElement({ headings, rows: lines }) {
  const isHeld = (line) => line?.[0] === "held";
  const side = ({ call, response, note }) => {
    if (call) {
      const mark = call.mark ? [make("b", {}, MARKS[call.mark] ?? call.mark)] : [];
      return box(call.mark ? "call marked" : "call", call.text, call.result && ` → ${call.result}`, ...mark);
    }
    return response === undefined ? make("td", {}, note ?? "") : box("response", `responds: ${response}`);
  };
  return lanesElement(headings, lines.map((line, at) => {
    if (!isHeld(line)) return line.map(side);
    if (isHeld(lines[at - 1])) return [side(line[1])];
    const rowSpan = [...lines.slice(at), null].findIndex((later) => !isHeld(later));
    return [make("td", { className: "held", rowSpan }, "held here, as on a busy machine"), side(line[1])];
  }));
}

function pairElement(reference, { sentence, columns, usual, found }) {
  const isFilled = (at) => (usual && found) || !["", "NULL"].includes((usual ?? found)[at]);
  const places = [...columns.keys()].filter(isFilled);
  const line = (at, index) => {
    const differs = usual?.[at] !== found?.[at];
    const value = (values, className, absent) => {
      if (values) return [make("td", { className: differs ? className : "" }, values[at])];
      return index === 0 ? [make("td", { className: `${className} absent`, rowSpan: places.length }, absent)] : [];
    };
    return make("tr", {}, make("th", {}, columns[at]), ...value(usual, "good", "not this row"), ...value(found, "bad", "missing"));
  };
  const head = make("tr", {}, ...["", reference.replace(/^of /, ""), "this run"].map((text) => make("th", {}, text)));
  return make("table", { className: "data" }, make("caption", {}, sentence), head, ...places.map(line));
}

function delayElement({ sentence, thread, others }) {
  const stack = (heading, frames) => make("div", { className: "call" }, [heading, ...frames].join("\n  "));
  const beside = (...stacks) => (others.length > 0 ? [make("td", {}, ...stacks)] : []);
  const meanwhile = others.map(({ name, frames }) => stack(`${name} runs on to:`, frames));
  return lanesElement(others.length > 0 ? [thread.name, "meanwhile"] : [thread.name], [
    ...(thread.frames.length > 0 ? [[make("td", {}, stack("comes to:", thread.frames)), ...beside()]] : []),
    [make("td", { className: "held" }, make("b", {}, "the delay"), sentence), ...beside(...meanwhile)],
  ]);
}
