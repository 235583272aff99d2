// The page: its heading, and the reactions to the reader.

let selected = 0;

/** Selects a row, and scrolls to it if it is out of view. */
function select(row, isCentred) {
  if (shown.length === 0) return;
  selected = shown[placeOf(Math.max(0, Math.min(row, rows.count - 1)))];
  // Only the browser knows the heights of wrapped rows.
  if (isWrapped()) draw();
  const y = rowY(selected, 0) - ROW / 2;
  const [top, height] = [scroller.scrollTop, scroller.clientHeight];
  if (isCentred || y < top || y + ROW > top + height) scroller.scrollTop = y - height / 2;
  scroller.setAttribute("aria-activedescendant", `row${selected}`);
  history.replaceState(null, "", `#event=${rows.event[selected]}`);
  showMoment();
  showLogs();
  draw();
}

/** Selects a row, also one outside of the story. */
function reveal(row) {
  if (!isInList(row)) document.querySelector('[value="all"]').click();
  select(row, true);
}

function filter() {
  applyFilters();
  element("matches").textContent = filters.text ? `${countMatches()} found` : "";
  select(selected, true);
  draw();
}

/** The faults of a small plan stand in the heading. A large one is folded. */
const PLAN_MAX = 5;

function showHeading() {
  element("explanation").textContent = failure ? failure.explanation : `${view.scenario}: all properties hold`;
  element("opening").textContent = failure?.opening.join("\n") ?? "";
  // An opening has the faults already.
  const isFolded = view.plan.length > (failure?.opening.length > 0 ? 0 : PLAN_MAX);
  const plan = isFolded ? [] : view.plan.length > 0 ? view.plan : ["no faults"];
  element("facts").textContent = [failure?.signature, `seed ${view.seed}`, ...plan].filter(Boolean).join(" · ");
  element("nodes").textContent = run.labels.filter((label, lane) => label !== run.lanes[lane]).join(" · ");
  element("replay").textContent = view.replay;
  element("plan").hidden = !isFolded;
  element("plan").firstElementChild.textContent = `${view.plan.length} ${view.plan.length === 1 ? "fault" : "faults"}`;
  element("faults").append(...view.plan.map(item));
}

function showFilters() {
  for (const kind of KINDS) element("kind").append(new Option(kind, kind));
  element("lanes").style.paddingLeft = "0";
  element("lanes").append(...run.lanes.map((name, lane) => {
    const button = document.createElement("button");
    button.type = "button";
    // A name such as `worker1` is wider than its lane.
    const host = run.labels[lane].slice(name.length + 1);
    button.textContent = host || name;
    button.className = host ? "named" : "";
    button.title = run.labels[lane];
    button.style.width = `${LANE}px`;
    button.ariaPressed = false;
    button.onclick = () => {
      if (!filters.lanes.delete(lane)) filters.lanes.add(lane);
      button.ariaPressed = filters.lanes.has(lane);
      filter();
    };
    return button;
  }));
}

const KEYS = {
  ArrowDown: () => select(shown[placeOf(selected) + 1] ?? selected),
  ArrowUp: () => select(shown[placeOf(selected) - 1] ?? selected),
  PageDown: () => select(shown[Math.min(placeOf(selected) + 20, shown.length - 1)]),
  PageUp: () => select(shown[Math.max(placeOf(selected) - 20, 0)]),
  Home: () => select(0),
  End: () => select(rows.count - 1),
  n: () => select(evidence.find((row) => row > selected && isInList(row)) ?? selected, true),
  p: () => select(evidence.findLast((row) => row < selected && isInList(row)) ?? selected, true),
  "/": () => element("search").focus(),
};

function start() {
  showHeading();
  showLikelihood();
  showFilters();
  startLogs();
  document.body.style.setProperty("--name", `${Math.max(...run.labels.map((label) => label.length)) + 1}ch`);
  element("slider").max = rows.count - 1;
  element("slider").oninput = (change) => select(Number(change.target.value), true);
  element("scopes").hidden = story.size === 0;
  element("scopes").onchange = (change) => ((filters.scope = change.target.value), filter());
  document.querySelector(`[value="${filters.scope}"]`).checked = true;
  element("kind").onchange = (change) => ((filters.kind = change.target.value), filter());
  element("search").oninput = (change) => ((filters.text = change.target.value), filter());
  element("filters").onsubmit = (submit) => {
    submit.preventDefault();
    select(nextMatch(selected, 1) ?? nextMatch(-1, 1) ?? selected, true);
  };
  element("rows").onclick = (click) => select(Number(click.target.closest(".row").dataset.row));
  scroller.onscroll = () => requestAnimationFrame(draw);
  window.onresize = draw;
  window.onhashchange = goToLink;
  document.onkeydown = (press) => {
    const isTyping = document.activeElement.matches("[type=search], select");
    if (isTyping || press.ctrlKey || press.metaKey || press.altKey || !KEYS[press.key]) return;
    press.preventDefault();
    KEYS[press.key]();
  };
  applyFilters();
  goToLink();
}

/** Goes to the event in the address, or to the fault, or to the failure. */
function goToLink() {
  const event = Number(location.hash.split("event=")[1] ?? failure?.fault ?? failure?.event ?? rows.event[0]);
  select(rowOf(event), true);
}

start();
