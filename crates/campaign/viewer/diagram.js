// The list of rows, beside a line for each process.

/** The height of a row in pixels. */
const ROW = 24;
/** No browser makes an element much higher. In a longer list, one pixel of scrolling moves the rows further. */
const HEIGHT_MAX = 15_000_000;
/** The rows that are drawn above and below the visible ones. */
const SPARE_ROWS = 4;
/** Between two rows that are far apart, more faults would only hide each other. */
const HALTS_MAX = 200;

const LANE = window.matchMedia("(max-width: 50rem)").matches ? 16 : 26;
const WIDTH = LANE * (run.lanes.length + 0.5);
const SPAN_WIDTHS = { fault: LANE - 4, down: 14, paused: 14, leads: 10, operation: 8, follows: 4 };

const scroller = element("scroller");
/** These spans are drawn even if no shown row is within them. */
const halts = spans.filter((span) => ["fault", "down", "paused"].includes(span.kind));

const laneX = (lane) => LANE * (lane + 0.75);
/** A story is short, so all its rows are drawn, and long ones wrap. Other lists need rows of one height, and scroll sideways. */
const isWrapped = () => filters.scope === "story";

/** The pixels of the list for each pixel of scrolling. */
function scale() {
  const [height, visible] = [shown.length * ROW, scroller.clientHeight];
  return height > HEIGHT_MAX ? (height - visible) / (HEIGHT_MAX - visible) : 1;
}

/** Scrolls to the selected row if it is out of view, or in any case. */
function scrollToSelected(isCentred) {
  element("space").style.height = isWrapped() ? "" : `${Math.min(shown.length * ROW, HEIGHT_MAX)}px`;
  // Only the browser knows the heights of wrapped rows.
  if (isWrapped()) draw();
  const wrapped = isWrapped() ? element(`row${selected}`) : null;
  const [y, height] = wrapped ? [wrapped.offsetTop, wrapped.offsetHeight] : [placeOf(selected) * ROW, ROW];
  const [top, visible] = [scroller.scrollTop * scale(), scroller.clientHeight];
  const nearest = Math.min(y, Math.max(top, y + height - visible));
  scroller.scrollTop = (isCentred ? y - visible / 2 : nearest) / scale();
  if (!isWrapped()) draw();
}

/** The scroll position of the last drawing. */
let drawnAt = null;

function followScrolling() {
  if (!isWrapped() && scroller.scrollTop !== drawnAt) draw();
}

/** Draws the visible part of the list. */
function draw() {
  drawnAt = scroller.scrollTop;
  const offset = drawnAt * scale();
  const top = isWrapped() ? 0 : Math.max(0, Math.floor(offset / ROW) - SPARE_ROWS);
  const count = isWrapped() ? shown.length : Math.ceil(scroller.clientHeight / ROW) + 2 * SPARE_ROWS;
  const drawn = [...shown.subarray(top, top + count)];
  element("window").style.transform = `translateY(${top * ROW - offset + drawnAt}px)`;
  element("rows").className = isWrapped() ? "wrapped" : "";
  element("rows").replaceChildren(...drawn.map(rowElement));

  const height = isWrapped() ? element("rows").offsetHeight : drawn.length * ROW;
  /** The middle of a row's first line; for a hidden row the border between its neighbours. */
  const rowY = (row) => {
    const place = lowerBound(shown, row);
    const y = isWrapped() ? (element("rows").children[place]?.offsetTop ?? height) : (place - top) * ROW;
    return y + (isShown(row) ? ROW / 2 : 0);
  };
  const between = halts.filter((span) => span.from > drawn[0] && span.from < drawn.at(-1)).slice(0, HALTS_MAX);
  // Wide spans lie behind narrow ones.
  const bars = [...new Set([...drawn.flatMap(spansAround), ...between])].sort((one, other) => SPAN_WIDTHS[other.kind] - SPAN_WIDTHS[one.kind]);
  const messages = [...new Set(drawn.flatMap(arrowsAround))].filter(({ from, to }) => isShown(from) || (to !== null && isShown(to)));
  const shapes = [
    ...run.lanes.map((_, lane) => svg("line", { class: "lane", x1: laneX(lane), x2: laneX(lane), y1: 0, y2: height })),
    ...bars.map((span) => spanElement(span, rowY, height)),
    ...messages.map((arrow) => arrowElement(arrow, rowY)),
    ...drawn.filter((row) => rows.lane[row] >= 0).map((row) => dotElement(row, rowY)),
  ];
  element("diagram").setAttribute("width", WIDTH);
  element("diagram").setAttribute("height", height);
  element("diagram").replaceChildren(...shapes);
}

function spanElement({ lane, from, to, kind, text }, rowY, height) {
  const start = Math.max(-ROW, rowY(from));
  const end = Math.min(height + ROW, to === null ? Infinity : rowY(to));
  const width = SPAN_WIDTHS[kind];
  const hue = kind === "leads" || kind === "follows" ? `epoch${Number(text) % 6}` : "";
  const box = { x: laneX(lane) - width / 2, width, y: start, height: Math.max(2, end - start) };
  return svg("rect", { class: `span ${kind} ${hue}`, ...box }, `${run.lanes[lane]} ${kind} ${text}`);
}

function arrowElement({ from, to, fate, lane }, rowY) {
  const [x1, y1] = [laneX(rows.lane[from]), rowY(from)];
  const title = `${fate === "normal" ? "" : `${fate}: `}${rows.text(from)}`;
  if (fate === "lost") {
    // Most of the way, and a cross.
    const [x, y] = [x1 + (laneX(lane) - x1) * 0.6, y1 + ROW * 0.4];
    return svg("path", { class: "arrow lost", d: `M${x1} ${y1}L${x} ${y}M${x - 4} ${y - 4}l8 8m0 -8l-8 8` }, title);
  }
  const [x2, y2] = [laneX(lane), rowY(to ?? rows.count)];
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const side = (turn) => `M${x2} ${y2}L${x2 - 7 * Math.cos(angle + turn)} ${y2 - 7 * Math.sin(angle + turn)}`;
  const head = to === null ? "" : side(0.4) + side(-0.4);
  return svg("path", { class: `arrow ${fate} ${isCause[to ?? from] ? "" : "dimmed"}`, d: `M${x1} ${y1}L${x2} ${y2}${head}` }, title);
}

function dotElement(row, rowY) {
  const radius = evidence.has(row) ? 5 : rows.kind(row) === "message" ? 2 : 3.5;
  const kind = evidence.has(row) ? "evidence" : rows.kind(row);
  return svg("circle", { class: `dot ${kind}`, cx: laneX(rows.lane[row]), cy: rowY(row), r: radius });
}

function rowElement(row) {
  const marks = { dimmed: !isCause[row], evidence: evidence.has(row), match: isMatch(row), selected: row === selected };
  const className = ["row", rows.kind(row), ...Object.keys(marks).filter((mark) => marks[mark])].join(" ");
  const lines = isWrapped() ? story.get(row) : [{ who: rows.name(row), what: rows.text(row) }];
  const cells = ({ who, what }) => [cell("time", seconds(rows.time[row])), cell("name", who), cell("text", what)];
  const line = make("div", { id: `row${row}`, className, role: "option", ariaSelected: marks.selected }, ...lines.flatMap(cells));
  line.dataset.row = row;
  return line;
}
