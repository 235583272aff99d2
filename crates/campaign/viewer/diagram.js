// The diagram: a line for each process, and the shown rows beside it.

const LANE = window.matchMedia("(max-width: 50rem)").matches ? 16 : 26;
const WIDTH = LANE * (run.lanes.length + 0.5);
const scroller = element("scroller");
const diagram = element("diagram");

const laneX = (lane) => LANE * (lane + 0.75);
/** A story is short, so all its rows are drawn, and long ones wrap. Other lists need rows of one height, and scroll sideways. */
const isWrapped = () => filters.scope === "story";

/** The middle of a row's first line; for a hidden row the border between its neighbours. */
function rowY(row, top) {
  const y = isWrapped() ? element("rows").children[placeOf(row)].offsetTop : (placeOf(row) - top) * ROW;
  return y + (isInList(row) ? ROW / 2 : 0);
}

/** Creates an SVG element with these attributes. */
function svg(name, attributes, title) {
  const shape = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) shape.setAttribute(key, value);
  if (title) shape.append(svg("title", {}));
  if (title) shape.firstChild.textContent = title;
  return shape;
}

/** Draws the visible part of the run. */
function draw() {
  const top = isWrapped() ? 0 : Math.max(0, Math.floor(scroller.scrollTop / ROW) - 5);
  const end = isWrapped() ? shown.length : Math.min(shown.length, top + Math.ceil(scroller.clientHeight / ROW) + 10);
  element("window").style.transform = `translateY(${top * ROW}px)`;
  element("rows").className = isWrapped() ? "wrapped" : "";
  element("rows").replaceChildren(...shown.slice(top, end).map((row, index) => rowElement(row, shown[top + index - 1])));
  const height = element("rows").offsetHeight;
  diagram.setAttribute("width", WIDTH);
  diagram.setAttribute("height", height);
  if (end === top) return diagram.replaceChildren();
  const [first, last] = [shown[top], shown[end - 1]];
  diagram.replaceChildren(
    ...run.lanes.map((_, lane) => svg("line", { class: "lane", x1: laneX(lane), x2: laneX(lane), y1: 0, y2: height })),
    ...[...spansWithin(first, last)].sort(byWidth).map((span) => spanElement(span, top, height)),
    ...[...arrowsWithin(first, last)].filter((arrow) => isInList(arrow.from)).flatMap((arrow) => arrowElements(arrow, top)),
    ...shown.slice(top, end).filter((row) => rows.lane[row] >= 0).map((row) => dotElement(row, top)),
  );
}

const SPAN_WIDTHS = { fault: LANE - 4, down: 14, paused: 14, leads: 10, operation: 8, follows: 4 };

/** Wide spans lie behind narrow ones. */
const byWidth = (one, other) => SPAN_WIDTHS[other.kind] - SPAN_WIDTHS[one.kind];

function spanElement({ lane, from, to, kind, text }, top, height) {
  const start = Math.max(-ROW, rowY(from, top));
  const end = Math.min(height + ROW, to === null ? Infinity : rowY(to, top));
  const width = SPAN_WIDTHS[kind];
  const hue = kind === "leads" || kind === "follows" ? `epoch${Number(text) % 6}` : "";
  const box = { x: laneX(lane) - width / 2, width, y: start, height: Math.max(2, end - start) };
  return svg("rect", { class: `span ${kind} ${hue}`, ...box }, `${run.labels[lane]} ${kind} ${text}`);
}

function arrowElements({ from, to, fate, lane }, top) {
  const [x1, y1] = [laneX(rows.lane[from]), rowY(from, top)];
  if (fate === "lost") {
    // Most of the way, and a cross.
    const x = x1 + (laneX(lane) - x1) * 0.6;
    const y = y1 + ROW * 0.4;
    const cross = `M${x - 4} ${y - 4}l8 8m0 -8l-8 8`;
    return [svg("path", { class: "message lost", d: `M${x1} ${y1}L${x} ${y}${cross}` }, `lost: ${rows.text(from)}`)];
  }
  const [x2, y2] = [laneX(lane), to === null ? rowY(rows.count - 1, top) + ROW : rowY(to, top)];
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const side = (turn) => `L${x2 - 7 * Math.cos(angle + turn)} ${y2 - 7 * Math.sin(angle + turn)}`;
  const head = to === null ? "" : `M${x2} ${y2}${side(0.4)}M${x2} ${y2}${side(-0.4)}`;
  const dimmed = isDimmed(rows.event[to ?? from]) ? "dimmed" : "";
  return [svg("path", { class: `message ${fate} ${dimmed}`, d: `M${x1} ${y1}L${x2} ${y2}${head}` }, `${fate === "normal" ? "" : `${fate}: `}${rows.text(from)}`)];
}

function dotElement(row, top) {
  const mark = story.get(row)?.is_evidence ? "evidence" : "";
  const radius = mark ? 5 : rows.kind[row] === KINDS.indexOf("message") ? 2 : 3.5;
  return svg("circle", { class: `dot ${KINDS[rows.kind[row]]} ${mark}`, cx: laneX(rows.lane[row]), cy: rowY(row, top), r: radius });
}

/** Whether the failure does not depend on an event. */
function isDimmed(event) {
  return filters.scope === "all" && past.size > 0 && !past.has(event);
}

function rowElement(row, before) {
  const line = document.createElement("div");
  const event = rows.event[row];
  const classes = ["row", KINDS[rows.kind[row]]];
  if (isDimmed(event)) classes.push("dimmed");
  if (story.get(row)?.is_evidence) classes.push("evidence");
  if (filters.text && matches(row, filters.text.toLowerCase())) classes.push("match");
  if (row === selected) classes.push("selected");
  line.className = classes.join(" ");
  line.id = `row${row}`;
  line.role = "option";
  line.ariaSelected = row === selected;
  line.dataset.row = row;
  line.style.paddingLeft = `${WIDTH + 6}px`;
  const time = before !== undefined && rows.event[before] === event ? "" : seconds(rows.time[row]);
  const lane = rows.lane[row] < 0 ? "" : run.labels[rows.lane[row]];
  // A line of the story names its processes itself.
  const [name, text] = filters.scope === "story" ? columnsOf(story.get(row).text) : [lane, rows.text(row)];
  line.append(cell("time", time), cell("name", name), cell("text", text));
  return line;
}

/** Splits a line of the story into its processes, with their padding, and its text. */
const columnsOf = (line) => line.match(/^((?:\S+ -> \S+|.*? ) +|)(.*)$/s).slice(1);

function cell(name, text) {
  const span = document.createElement("span");
  span.className = name;
  span.textContent = text;
  return span;
}
