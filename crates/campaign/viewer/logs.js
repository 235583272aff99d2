// The lines that the processes have printed.

/** The most lines in the document. A longer log shows those around the selected moment. */
const LOG_LINES_MAX = 1000;

/** The rows of the lines that a passing run does not print. */
const unusual = new Set(run.unusual);
/** The rows of the lines that pass the filters. */
let logRows = [];

function startLogs() {
  element("logs").hidden = run.printed.length === 0;
  const lanes = new Set(run.printed.map((row) => rows.lane[row]));
  run.labels.forEach((label, lane) => lanes.has(lane) && element("printer").append(new Option(label, lane)));
  element("unusual").checked = unusual.size > 0;
  element("unusual").parentElement.hidden = unusual.size === 0;
  element("logs").onchange = () => (filterLogs(), showLogs());
  filterLogs();
}

function filterLogs() {
  const lane = element("printer").value;
  const all = element("unusual").checked ? run.unusual : run.printed;
  logRows = all.filter((row) => lane === "" || rows.lane[row] === Number(lane));
}

/** Shows the lines, and scrolls to the selected moment. */
function showLogs() {
  const now = Math.max(0, lowerBound(logRows, selected + 1) - 1);
  const first = Math.max(0, Math.min(now - LOG_LINES_MAX / 2, logRows.length - LOG_LINES_MAX));
  const lines = logRows.slice(first, first + LOG_LINES_MAX).map(logElement);
  const list = element("lines");
  list.replaceChildren(...lines);
  element("extent").textContent = lines.length < logRows.length ? `${lines.length} of ${logRows.length} lines, around this moment` : "";
  list.scrollTop = (lines[now - first]?.offsetTop ?? 0) - list.clientHeight / 4;
}

function logElement(row) {
  const line = item("");
  line.classList.toggle("unusual", unusual.has(row));
  line.classList.toggle("later", row > selected);
  line.classList.toggle("selected", row === selected);
  const time = link(seconds(rows.time[row]), rows.event[row]);
  time.className = "time";
  time.onclick = (click) => (click.preventDefault(), reveal(row));
  // A trace puts `| ` before a printed line.
  line.append(time, cell("name", run.labels[rows.lane[row]]), cell("text", rows.text(row).slice(2)));
  return line;
}
