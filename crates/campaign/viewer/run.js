"use strict";

// The data of the page. A row is a record of the run. All other parts refer to rows by their numbers.

/** As in `rows.rs`. */
const KINDS = ["fact", "operation", "note", "status", "message", "input", "process", "disk", "clock", "fault", "cut"];

const view = JSON.parse(document.getElementById("data").textContent);
const { run, failure } = view;
const rows = {
  count: run.rows.event.length,
  event: sums(run.rows.event),
  time: sums(run.rows.time_ns),
  lane: run.rows.lane,
  kind: (row) => KINDS[run.rows.kind[row]],
  name: (row) => run.lanes[run.rows.lane[row]] ?? "*",
  text: (row) => run.texts[run.rows.text[row]],
  /** Its time, its process and its text. */
  line: (row) => `${seconds(rows.time[row])} ${rows.name(row)} ${rows.text(row)}`,
};

function sums(differences) {
  let sum = 0;
  return Float64Array.from(differences, (difference) => (sum += difference));
}

/** Returns the position of the first value that is not less than `value`. */
function lowerBound(values, value) {
  let [low, high] = [0, values.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (values[middle] < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the first row of an event. For one that is left out, that is the row of its cut, and the last row after the end of the run. */
function rowOf(event) {
  return Math.min(lowerBound(rows.event, event), rows.count - 1);
}

/** Formats a time in nanoseconds like the trace, which omits the rest. */
function seconds(nanos) {
  const millis = Math.floor(nanos / 1e6);
  return `${Math.floor(millis / 1e3)}.${String(millis % 1e3).padStart(3, "0")}s`;
}

/** Lists values by their keys. */
function grouped(values, key) {
  const groups = new Map();
  for (const value of values) (groups.get(key(value)) ?? groups.set(key(value), []).get(key(value))).push(value);
  return groups;
}

function rowsOfKind(kind) {
  const found = [];
  for (let row = 0; row < rows.count; row++) if (rows.kind(row) === kind) found.push(row);
  return found;
}

const BLOCK = 256;

/** Returns a function that finds the intervals around a row at once. An interval without an end lasts as long as the run. */
function byRow(intervals, last) {
  const blocks = Array.from({ length: Math.ceil(rows.count / BLOCK) + 1 }, () => []);
  const end = (interval) => last(interval) ?? rows.count;
  for (const interval of intervals) {
    for (let block = Math.floor(interval.from / BLOCK); block * BLOCK <= end(interval); block++) blocks[block].push(interval);
  }
  return (row) => blocks[Math.floor(row / BLOCK)].filter((interval) => interval.from <= row && row <= end(interval));
}

const arrows = run.arrows.map(([from, to, fate, lane]) => ({ from, to, fate, lane }));
/** A span begins and ends with the first row of an event: often only that one is shown. */
const spans = run.spans.map(([lane, from, to, kind, text]) => {
  const start = (row) => (row === null ? null : rowOf(rows.event[row]));
  return { lane, from: start(from), to: start(to), kind, text: run.texts[text] };
});
/** A lost message is drawn at its first row only. */
const arrowsAround = byRow(arrows, (arrow) => (arrow.fate === "lost" ? arrow.from : arrow.to));
const spansAround = byRow(spans, (span) => span.to);

const faults = rowsOfKind("fault");
/** The moments at which a thread or a request was held. Only these faults are also lines of a log. */
const delays = run.printed.filter((row) => rows.kind(row) === "fault");
/** The lines of the story, by row. A story tells of faults of the plan, so the delays join it here. */
const story = grouped(failure?.story ?? [], (line) => line.row);
for (const row of story.size > 0 ? delays : []) story.set(row, [{ who: rows.name(row), what: rows.text(row).replace("| sim: ", "") }]);
/** The rows on which the violation rests. */
const evidence = new Set(failure ? [...failure.story.filter((line) => line.is_evidence).map((line) => line.row), ...delays] : []);
