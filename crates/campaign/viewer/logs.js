// The lines that the processes have printed.

/** The most lines in the document. A longer log shows those around the selected moment. */
const LOG_LINES_MAX = 60;

/** The rows of the lines that pass the filters, and the positions of those in the document. */
let logRows = [];
let logWindow = [0, 0];

function startLogs() {
  element("logs").hidden = run.printed.length === 0;
  const lanes = new Set(run.printed.map((row) => rows.lane[row]));
  element("printer").append(...run.lanes.filter((_, lane) => lanes.has(lane)).map((name) => new Option(name)));
  element("unusual").parentElement.hidden = unusual.size === 0;
  element("lines").onscroll = followLogScrolling;
}

function listLogRows() {
  const [all, lane] = [filters.isUnusual ? run.unusual : run.printed, run.lanes.indexOf(filters.printer)];
  logRows = lane < 0 ? all : all.filter((row) => rows.lane[row] === lane);
  logWindow = [0, 0];
  element("extent").textContent = `${logRows.length} ${logRows.length === 1 ? "line" : "lines"}`;
}

/** Marks the selected moment, and scrolls to it. */
function showLogs() {
  const now = Math.max(0, lowerBound(logRows, selected + 1) - 1);
  const [first, end] = logWindow;
  const hasRoom = (first === 0 || now >= first + LOG_LINES_MAX / 6) && now < (end === logRows.length ? end : end - LOG_LINES_MAX / 3);
  if (hasRoom) [...element("lines").children].forEach((line, at) => markLine(line, logRows[first + at]));
  else drawLogs(now);
  scrollLogs(now, element("lines").clientHeight / 4);
  element("lines").setAttribute("aria-activedescendant", `line${logRows[now]}`);
}

/** Draws the lines around one. */
function drawLogs(place) {
  const first = Math.max(0, Math.min(place - LOG_LINES_MAX / 2, logRows.length - LOG_LINES_MAX));
  const lines = logRows.slice(first, first + LOG_LINES_MAX).map(logElement);
  logWindow = [first, first + lines.length];
  element("lines").replaceChildren(...lines);
}

/** Puts a drawn line this many pixels below the top. */
function scrollLogs(place, y) {
  element("lines").scrollTop = (element("lines").children[place - logWindow[0]]?.offsetTop ?? 0) - y;
}

/** Draws further lines when the reader comes close to an end of those in the document. */
function followLogScrolling() {
  const { scrollTop, scrollHeight, clientHeight, children } = element("lines");
  const [first, end] = logWindow;
  if (!((first > 0 && scrollTop < ROW) || (end < logRows.length && scrollTop + clientHeight > scrollHeight - ROW))) return;
  const at = Math.max(0, [...children].findIndex((line) => line.offsetTop >= scrollTop));
  const y = children[at].offsetTop - scrollTop;
  drawLogs(first + at);
  scrollLogs(first + at, y);
}

function logElement(row) {
  // The log is one stop of the tab key, and the arrows move within it.
  const time = Object.assign(link(seconds(rows.time[row]), row), { className: "time", tabIndex: -1 });
  // A trace puts `| ` before a printed line.
  const cells = [time, " ", rows.name(row), " ", cell("text", rows.text(row).slice(2))];
  return markLine(make("li", { id: `line${row}`, role: "option", className: unusual.has(row) ? "unusual" : "" }, ...cells), row);
}

function markLine(line, row) {
  line.classList.toggle("later", row > selected);
  line.ariaSelected = line.classList.toggle("selected", row === selected);
  return line;
}
