// The state of the cluster at the selected row.

/** The changes of each property, by lane and name. */
const histories = run.lanes.map(() => new Map());
for (const [row, lane, name, value] of run.changes) {
  if (lane < 0) continue;
  const key = run.texts[name];
  if (!histories[lane].has(key)) histories[lane].set(key, { rows: [], values: [] });
  const history = histories[lane].get(key);
  history.rows.push(row);
  history.values.push(run.texts[value]);
}

/** Returns the properties of a process after a row, each with its last change. */
function stateOf(lane, row) {
  const state = [];
  for (const [name, history] of histories[lane]) {
    const last = lowerBound(history.rows, row + 1) - 1;
    if (last >= 0) state.push({ name, value: history.values[last], since: history.rows[last] });
  }
  return state;
}

function showMoment() {
  const event = rows.event[selected];
  element("slider").value = selected;
  element("when").textContent = `${seconds(rows.time[selected])}, event ${event}`;
  const lane = rows.lane[selected];
  element("what").textContent = `${lane < 0 ? "" : `${run.labels[lane]} `}${rows.text(selected)}`;
  showLinks(event);
  element("state").tBodies[0].replaceChildren(...run.labels.flatMap((name, lane) => stateRows(name, lane, event)));
  const flights = [...arrowsWithin(selected, selected)].filter((arrow) => arrow.fate !== "lost" && arrow.to !== selected);
  element("flights").replaceChildren(...flights.map(flightItem));
  if (flights.length === 0) element("flights").append(item("none"));
}

/** The properties that the engine knows of each process. All others are facts. */
const OWN_PROPERTIES = ["process", "status", "disk", "clock", "operation"];
/** Those that a process keeps while it is down. */
const OF_MACHINE = ["process", "disk", "clock"];
const USUAL = { process: "up", disk: "all synced", clock: "right again" };

function stateRows(name, lane, event) {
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
  return state.filter(isTold).map(({ name: property, value, since }, index) => {
    const line = document.createElement("tr");
    line.className = rows.event[since] === event ? "changed" : "";
    const head = document.createElement("th");
    head.textContent = index === 0 ? name : "";
    const [label, text] = [document.createElement("td"), document.createElement("td")];
    label.textContent = property;
    text.append(link(value, rows.event[since]));
    line.append(head, label, text);
    return line;
  });
}

function flightItem({ from, to, lane }) {
  const entry = item("");
  entry.append(link(`${run.labels[rows.lane[from]]} ${rows.text(from)}`, rows.event[from]));
  if (to === null) entry.append(" (the run ends first)");
  entry.title = `to ${run.labels[lane]}`;
  return entry;
}

/** Links to the causes of an event, and to the events that it caused. */
function showLinks(event) {
  const [scheduled, previous] = [run.rows.scheduled[rowOf(event)], run.rows.previous[rowOf(event)]];
  const links = [];
  if (isKnown(scheduled)) links.push(["caused by", scheduled]);
  if (isKnown(previous)) links.push(["before on this process", previous]);
  for (const effect of (effects.get(event) ?? []).slice(0, 8)) links.push(["causes", effect]);
  element("links").replaceChildren(...links.map(([label, other]) => {
    const line = document.createElement("p");
    const lane = rows.lane[rowOf(other)];
    line.append(`${label} `, link(`${seconds(rows.time[rowOf(other)])} ${lane < 0 ? "" : run.labels[lane]} ${rows.text(rowOf(other))}`, other));
    return line;
  }));
}

function item(text) {
  const entry = document.createElement("li");
  entry.textContent = text;
  return entry;
}

/** Creates a link to an event. */
function link(text, event) {
  const anchor = document.createElement("a");
  anchor.href = `#event=${event}`;
  anchor.textContent = text;
  return anchor;
}
