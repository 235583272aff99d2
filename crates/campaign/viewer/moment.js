// The state of the cluster at the selected row.

const FLIGHTS_MAX = 40;
const EFFECTS_MAX = 8;

/** The properties that the engine knows of each process. All others are facts. */
const OWN_PROPERTIES = ["process", "status", "disk", "clock", "operation"];
/** Those that a process keeps while it is down. */
const OF_MACHINE = ["process", "disk", "clock"];
const USUAL = { process: "up", disk: "all synced", clock: "right again" };

/** The changes of each property, by lane and name. */
const histories = run.lanes.map(() => new Map());
for (const [row, lane, name, value] of run.changes) {
  if (lane < 0) continue;
  const key = run.texts[name];
  if (!histories[lane].has(key)) histories[lane].set(key, { rows: [], values: [] });
  const changes = histories[lane].get(key);
  changes.rows.push(row);
  changes.values.push(run.texts[value]);
}

/** Returns the properties of a process after a row, each with its last change. */
function stateOf(lane, row) {
  const state = [];
  for (const [name, changes] of histories[lane]) {
    const last = lowerBound(changes.rows, row + 1) - 1;
    if (last >= 0) state.push({ name, value: changes.values[last], since: changes.rows[last] });
  }
  return state;
}

function showMoment() {
  const event = rows.event[selected];
  element("when").textContent = `${seconds(rows.time[selected])}, event ${event}`;
  element("what").textContent = `${rows.name(selected)} ${rows.text(selected)}`;
  showLinks(event);
  element("state").tBodies[0].replaceChildren(...run.lanes.flatMap((name, lane) => stateRows(name, lane, event)));
  const flights = arrowsAround(selected).filter((arrow) => arrow.fate !== "lost" && arrow.to !== selected);
  const items = flights.slice(0, FLIGHTS_MAX).map(({ from, to }) => [link(rows.line(from), from), to === null ? " (the run ends first)" : ""]);
  if (flights.length > FLIGHTS_MAX) items.push([`and ${flights.length - FLIGHTS_MAX} more`]);
  element("flights").replaceChildren(...(items.length > 0 ? items : [["none"]]).map((parts) => make("li", {}, ...parts)));
}

function stateRows(process, lane, event) {
  // All rows of an event happen at the same moment.
  const last = lowerBound(rows.event, event + 1) - 1;
  const state = stateOf(lane, last);
  const hasStatus = state.some(({ name }) => name === "status");
  const isDown = state.some(({ name, value }) => name === "process" && value === "down");
  const life = histories[lane].get("process");
  const death = life?.rows.findLast((row, index) => row <= last && life.values[index] === "down") ?? -1;
  const isTold = ({ name, value, since }) => {
    if (USUAL[name] === value) return false;
    if (isDown) return OF_MACHINE.includes(name);
    if (OWN_PROPERTIES.includes(name)) return true;
    // A server that was ready before its crash is not ready yet. A status says more than the facts before it.
    return since > death && (!hasStatus || rows.event[since] === event);
  };
  return state.filter(isTold).map(({ name, value, since }, index) => {
    const cells = [make("th", {}, index === 0 ? process : ""), make("td", {}, name), make("td", {}, link(value, since))];
    return make("tr", { className: rows.event[since] === event ? "changed" : "" }, ...cells);
  });
}

/** Links to the causes of an event, and to the events that it caused. */
function showLinks(event) {
  const causes = [["caused by", run.rows.scheduled[rowOf(event)]], ["before on this process", run.rows.previous[rowOf(event)]]];
  const links = [
    ...causes.filter(([, cause]) => isKnown(cause)).map(([label, cause]) => [label, rowOf(cause)]),
    ...(effects.get(event) ?? []).slice(0, EFFECTS_MAX).map((row) => ["causes", row]),
  ];
  element("links").replaceChildren(...links.map(([label, row]) => make("p", {}, `${label} `, link(rows.line(row), row))));
}
