// The state of the page: its filters, the rows that pass them, and the selected row.

/** From the narrowest to the widest. */
const SCOPES = story.size > 0 ? ["story", "causes", "all"] : ["all"];

/** The rows of the lines that a passing run does not print. */
const unusual = new Set(run.unusual);

const NO_FILTERS = { scope: "all", kind: "", lanes: [], time: null };
/** `time` is an interval in nanoseconds. `printer` and `isUnusual` filter only the log. */
const FIRST_FILTERS = { ...NO_FILTERS, scope: SCOPES[0], search: "", printer: "", isUnusual: unusual.size > 0 };

let filters = FIRST_FILTERS;
/** The rows that pass the filters, in order. */
let shown = new Uint32Array();
let selected = 0;

function isInScope(row, scope) {
  if (scope === "story") return story.has(row);
  return scope === "all" || isCause[row] === 1 || rows.kind(row) === "cut";
}

const isOfKind = (row, kind) => kind === "" || rows.kind(row) === kind;
const isOnLanes = (row, lanes) => lanes.length === 0 || rows.lane[row] < 0 || lanes.includes(rows.lane[row]);
const isInTime = (row, time) => time === null || (time[0] <= rows.time[row] && rows.time[row] <= time[1]);

function listRows() {
  const { scope, kind, lanes, time } = filters;
  const all = new Uint32Array(rows.count);
  let count = 0;
  for (let row = 0; row < rows.count; row++) {
    if (isInScope(row, scope) && isOfKind(row, kind) && isOnLanes(row, lanes) && isInTime(row, time)) all[count++] = row;
  }
  shown = all.subarray(0, count);
}

/** Returns filters that show a row, and that are otherwise as close as possible to these. */
function revealing(row, { scope, kind, lanes, time, ...rest }) {
  return {
    ...rest,
    scope: isInScope(row, scope) ? scope : SCOPES.find((wider) => isInScope(row, wider)),
    kind: isOfKind(row, kind) ? kind : "",
    lanes: isOnLanes(row, lanes) ? lanes : [...lanes, rows.lane[row]],
    time: isInTime(row, time) ? time : null,
  };
}

/** Returns the position of a row in the list; that of the next shown one for a hidden row. */
function placeOf(row) {
  return Math.min(lowerBound(shown, row), shown.length - 1);
}

function isShown(row) {
  return shown[placeOf(row)] === row;
}
