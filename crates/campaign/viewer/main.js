// The reactions to the reader.

/** Selects a shown row, and scrolls to it if it is out of view. */
function select(row, isCentred) {
  selected = row ?? selected;
  scrollToSelected(isCentred);
  scroller.setAttribute("aria-activedescendant", `row${selected}`);
  showMoment();
  showLogs();
  moveCursor();
  updateAddress();
}

/** Changes some filters. If they hide the row, the next shown one takes its place. */
function filter(changes, row = selected) {
  const before = filters;
  filters = { ...filters, ...changes };
  const hasChanged = (...names) => before === FIRST_FILTERS || names.some((name) => before[name] !== filters[name]);
  const isNewList = hasChanged("scope", "kind", "lanes", "time");
  if (isNewList) listRows();
  if (hasChanged("printer", "isUnusual")) listLogRows();
  if (hasChanged("time")) drawOverview();
  showFilters();
  showMatches();
  select(shown[placeOf(row)], isNewList || row !== selected);
}

/** Selects any row, and loosens the filters that hide it. */
function reveal(row) {
  if (row !== undefined) filter(revealing(row, filters), row);
}

function showFilters() {
  element("filters").elements.scope.value = filters.scope;
  element("kind").value = filters.kind;
  element("search").value = filters.search;
  element("printer").value = filters.printer;
  element("unusual").checked = filters.isUnusual;
  element("empty").hidden = shown.length > 0;
  [...element("lanes").children].forEach((button, lane) => (button.ariaPressed = filters.lanes.includes(lane)));
}

function startFilters() {
  const kinds = new Set(run.rows.kind);
  element("kind").append(...KINDS.filter((_, kind) => kinds.has(kind)).map((name) => new Option(name)));
  element("scopes").hidden = SCOPES.length === 1;
  element("lanes").append(...run.lanes.map((name, lane) => {
    const onclick = () => filter({ lanes: filters.lanes.includes(lane) ? filters.lanes.filter((it) => it !== lane) : [...filters.lanes, lane] });
    // A name such as `worker1` is wider than its lane.
    return make("button", { type: "button", className: name.length > 2 ? "long" : "", title: name, onclick }, name);
  }));
  element("scopes").onchange = ({ target }) => filter({ scope: target.value });
  element("kind").onchange = ({ target }) => filter({ kind: target.value });
  element("search").oninput = ({ target }) => {
    filters = { ...filters, search: target.value };
    showMatches();
    draw();
    updateAddress();
  };
  element("printer").onchange = ({ target }) => filter({ printer: target.value });
  element("unusual").onchange = ({ target }) => filter({ isUnusual: target.checked });
  element("narrower").onclick = () => zoom(1 / 4);
  // Each of these buttons disappears, and would take the focus with it.
  element("whole").onclick = () => (filter({ time: null }), focusEvents());
  element("reset").onclick = () => (filter(NO_FILTERS), focusEvents());
  element("wider").onclick = () => (searchAllEvents(false), element("search").focus());
  element("filters").onsubmit = (submit) => submit.preventDefault();
}

function searchAllEvents(isBackwards) {
  filter(NO_FILTERS);
  select(nextMatch(selected, isBackwards), true);
}

/** Goes to the next match. If the filters hide all, it removes them. */
function goToMatch(isBackwards) {
  const row = filters.search ? nextMatch(selected, isBackwards) : selected;
  if (row !== undefined) select(row, true);
  else if (!element("wider").hidden) searchAllEvents(isBackwards);
}

/** Below a long explanation, the events can be out of view. */
function focusEvents() {
  scroller.focus({ preventScroll: true });
  element("run").scrollIntoView({ block: "nearest" });
}

/** Follows a link, so that the browser's button leads back. A new tab gets the row alone. */
function follow(click) {
  const line = click.target.closest("#lines li");
  const anchor = (getSelection().isCollapsed && line?.firstChild) || click.target.closest("a");
  if (!anchor || click.ctrlKey || click.metaKey || click.shiftKey) return;
  click.preventDefault();
  flushAddress();
  reveal(rowIn(anchor.hash));
  cancelAddress();
  history.pushState(null, "", address());
  if (line) element("lines").focus({ preventScroll: true });
  else focusEvents();
}

/** Shows the view of the address. Without a row, that is the fault, the first delay, or the failure. */
function openAddress() {
  const [row, wished] = [rowIn(location.hash), filtersIn(location.hash)];
  const first = failure?.fault ? rowOf(failure.fault) : failure ? (delays[0] ?? rowOf(failure.event)) : 0;
  filter(row === null ? wished : revealing(row, wished), row ?? first);
  cancelAddress();
}

const PAGE_ROWS = 20;
/** The distance that each key moves in a list. */
const MOVES = { ArrowDown: 1, ArrowUp: -1, PageDown: PAGE_ROWS, PageUp: -PAGE_ROWS, End: Infinity, Home: -Infinity };

/** Returns the row that lies so many steps from the selected one, which need not be in the list. */
function moved(list, steps) {
  const start = steps > 0 ? lowerBound(list, selected + 1) - 1 : lowerBound(list, selected);
  return list[Math.max(0, Math.min(start + steps, list.length - 1))];
}

const KEYS = {
  n: () => reveal([...evidence].sort((one, other) => one - other).find((row) => row > selected)),
  p: () => reveal([...evidence].sort((one, other) => other - one).find((row) => row < selected)),
  "+": () => zoom(1 / 4),
  "-": () => zoom(4),
  Escape: () => {},
};

function onKey(press) {
  const { key, target } = press;
  if (press.ctrlKey || press.metaKey || press.altKey || press.isComposing) return;
  const isTyping = target.matches("[type=search], select") && key !== "Escape";
  // Elsewhere, these keys scroll the page, or change a control.
  const movesEvents = target === scroller || (!target.matches("input") && document.documentElement.scrollHeight <= innerHeight);
  if (target === element("search") && key === "Enter") goToMatch(press.shiftKey);
  else if (isTyping) return;
  else if (key === "/") element("search").select();
  else if (key in KEYS) (KEYS[key](), focusEvents());
  else if (key in MOVES && target === element("lines")) reveal(moved(logRows, MOVES[key]));
  else if (key in MOVES && movesEvents) (select(moved(shown, MOVES[key])), focusEvents());
  else return;
  press.preventDefault();
}

function start() {
  const longest = (names) => `${Math.max(1, ...names.map((name) => name.length))}ch`;
  const sizes = { lane: `${LANE}px`, diagram: `${WIDTH}px`, name: longest(run.lanes), who: longest([...story.values()].flat().map((line) => line.who)) };
  for (const [name, size] of Object.entries(sizes)) document.body.style.setProperty(`--${name}`, size);
  document.body.style.setProperty("--time", longest([seconds(WHOLE_RUN[1])]));
  showHeading();
  startFilters();
  startOverview();
  startLogs();
  element("rows").onclick = ({ target }) => {
    // A new drawing would end the selection of a text.
    if (getSelection().isCollapsed) select(Number(target.closest(".row")?.dataset.row ?? selected));
  };
  scroller.onscroll = followScrolling;
  new ResizeObserver(draw).observe(scroller);
  window.onpopstate = openAddress;
  document.onclick = follow;
  document.onkeydown = onKey;
  openAddress();
  if (rowIn(location.hash) !== null) focusEvents();
}

start();
