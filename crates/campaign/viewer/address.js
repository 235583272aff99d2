// The address holds the whole view, as in `#event=12&row=1&scope=all&on=db1&search=sync`. It omits what has its first value.

/** Browsers ignore a page that changes its address as fast as a key repeats. */
const ADDRESS_DELAY_MS = 120;

let pendingAddress = null;

/** An event keeps its number in a trace and in a report, and `row` counts within it. */
function rowAddress(row) {
  const within = row - rowOf(rows.event[row]);
  return `event=${rows.event[row]}${within > 0 ? `&row=${within}` : ""}`;
}

function address() {
  const fields = new URLSearchParams(shown.length > 0 ? rowAddress(selected) : "");
  const { scope, kind, lanes, time, search, printer, isUnusual } = filters;
  if (scope !== FIRST_FILTERS.scope) fields.set("scope", scope);
  if (kind) fields.set("kind", kind);
  for (const lane of lanes) fields.append("on", run.lanes[lane]);
  if (time) fields.set("time", time.map((nanos) => nanos / 1e9).join("_"));
  if (search) fields.set("search", search);
  if (printer) fields.set("log", printer);
  if (isUnusual !== FIRST_FILTERS.isUnusual) fields.set("lines", "all");
  return `#${fields}`;
}

/** Returns the row of an address, or null. */
function rowIn(hash) {
  const fields = new URLSearchParams(hash.slice(1));
  const [event, within] = ["event", "row"].map((name) => Math.max(0, Number.parseInt(fields.get(name))));
  if (Number.isNaN(event)) return null;
  const first = rowOf(event);
  return rows.event[first + within] === event ? first + within : first;
}

/** Returns the filters of an address. A value that this page lacks has no effect. */
function filtersIn(hash) {
  const fields = new URLSearchParams(hash.slice(1));
  const oneOf = (name, values) => values.find((value) => value === fields.get(name));
  const time = (fields.get("time") ?? "").split("_").map((text) => Math.round(Number(text) * 1e9));
  return {
    scope: oneOf("scope", SCOPES) ?? FIRST_FILTERS.scope,
    kind: oneOf("kind", KINDS) ?? "",
    lanes: fields.getAll("on").map((name) => run.lanes.indexOf(name)).filter((lane) => lane >= 0),
    time: time.length === 2 && time[0] < time[1] && Number.isFinite(time[1] - time[0]) ? time : null,
    search: fields.get("search") ?? "",
    printer: oneOf("log", run.lanes) ?? "",
    isUnusual: FIRST_FILTERS.isUnusual && fields.get("lines") !== "all",
  };
}

function updateAddress() {
  pendingAddress ??= setTimeout(flushAddress, ADDRESS_DELAY_MS);
}

function flushAddress() {
  if (cancelAddress()) history.replaceState(null, "", address());
}

/** Returns whether an update was due. */
function cancelAddress() {
  const wasDue = pendingAddress !== null;
  clearTimeout(pendingAddress);
  pendingAddress = null;
  return wasDue;
}
