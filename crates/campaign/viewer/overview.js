// The whole run on a time axis: how many events it has, its faults, its evidence, and how likely the failure is.

/** The axis has this many bars, and as many places for marks. */
const BARS = 250;
/** A pointer that moves fewer pixels has clicked. */
const DRAG_MIN = 5;
const ZOOM_MIN_NS = 1000;

const strip = element("strip");
const cuts = rowsOfKind("cut");
const WHOLE_RUN = [0, Math.max(rows.time.at(-1) ?? 0, ZOOM_MIN_NS)];

const axis = () => filters.time ?? WHOLE_RUN;
/** The strip is 1000 units wide, and 100 high. */
const timeX = (time) => Math.max(-10, Math.min(1010, ((time - axis()[0]) / (axis()[1] - axis()[0])) * 1000));

function startOverview() {
  element("cut").hidden = run.left_out === 0;
  const count = run.left_out.toLocaleString("en");
  element("cut").append(`This page leaves out ${count} events of a long run, in the shaded parts. A replay with a trace prints them.`);
  element("rise").hidden = !view.likelihood;
  if (view.likelihood) element("rise").append(...riseSentence(view.likelihood));
  strip.onpointerdown = drag;
}

function riseSentence({ branches, points, rise }) {
  const curve = `Red curve: how many of ${branches} reruns fail, if they go on from that moment with new random decisions. `;
  if (!rise) return [curve, "It rises at no single moment."];
  const [, count] = points.find(([time]) => time === rise[1]);
  const row = Math.min(lowerBound(rows.time, rise[1]), rows.count - 1);
  return [curve, `It rises to ${count} at `, link(seconds(rise[1]), row), "."];
}

function drawOverview() {
  const [from, to] = axis();
  const firstOfBar = (bar) => lowerBound(rows.time, from + ((to - from + 1) * bar) / BARS);
  const counts = Array.from({ length: BARS }, (_, bar) => firstOfBar(bar + 1) - firstOfBar(bar));
  // A boot can have a thousand times as many events as the moments that matter.
  const most = Math.log1p(Math.max(1, ...counts));
  const bars = counts.map((count, bar) => `V${100 - (Math.log1p(count) / most) * 90}H${((bar + 1) * 1000) / BARS}`);
  const places = (all) => new Set([...all].map((row) => Math.round(timeX(rows.time[row]))));
  const ticks = (kind, all, top) => svg("path", { class: kind, d: [...places(all)].map((x) => `M${x} ${top}v50`).join("") });
  const shade = (row) => `M${timeX(rows.time[row - 1] ?? 0)} 0H${timeX(rows.time[row])}V100H${timeX(rows.time[row - 1] ?? 0)}z`;
  strip.replaceChildren(
    svg("path", { class: "cut", d: cuts.map(shade).join("") }),
    svg("path", { class: "bars", d: `M0 100${bars.join("")}V100z` }),
    ...(view.likelihood ? [curveElement(view.likelihood)] : []),
    svg("path", { id: "cursor" }),
    ticks("fault", faults, 0),
    ticks("evidence", evidence, 50),
    svg("rect", { id: "dragged", y: 0, height: 100 }),
  );
  element("from").textContent = seconds(from);
  element("to").textContent = seconds(to);
  element("whole").hidden = filters.time === null;
}

function curveElement({ branches, points }) {
  const y = (count) => 98 - (count / branches) * 96;
  const steps = points.map(([time, count], index) => (index === 0 ? `M${timeX(time)} ${y(count)}` : `H${timeX(time)}V${y(count)}`));
  const shares = points.map(([time, count]) => `${seconds(time)}: ${count} of ${branches}`);
  return svg("path", { class: "curve", d: `${steps.join("")}H1000` }, shares.join("\n"));
}

function moveCursor() {
  element("cursor").setAttribute("d", `M${timeX(rows.time[selected])} 0v100`);
}

/** A drag zooms into its interval, and a click selects the shown row that is closest in time. */
function drag(press) {
  const [box, [from, to]] = [strip.getBoundingClientRect(), axis()];
  const timeAt = ({ clientX }) => Math.round(from + (to - from) * Math.max(0, Math.min(1, (clientX - box.left) / box.width)));
  const interval = (pointer) => [timeAt(press), timeAt(pointer)].sort((one, other) => one - other);
  strip.setPointerCapture(press.pointerId);
  strip.onpointermove = (move) => {
    const [left, right] = interval(move).map(timeX);
    element("dragged").setAttribute("x", left);
    element("dragged").setAttribute("width", right - left);
  };
  strip.onlostpointercapture = () => {
    strip.onpointermove = null;
    element("dragged").setAttribute("width", 0);
  };
  strip.onpointerup = (release) => {
    const [start, end] = interval(release);
    if (Math.abs(release.clientX - press.clientX) >= DRAG_MIN) return filter({ time: [start, Math.max(end, start + ZOOM_MIN_NS)] });
    const place = placeOf(lowerBound(rows.time, start));
    const distance = (other) => Math.abs(rows.time[shown[other]] - start);
    select(shown[distance(place - 1) < distance(place) ? place - 1 : place], true);
  };
}

/** Multiplies the length of the axis, around the selected row. */
function zoom(factor) {
  const length = Math.max(ZOOM_MIN_NS, Math.round((axis()[1] - axis()[0]) * factor));
  const from = Math.max(0, Math.min(Math.round(rows.time[selected] - length / 2), WHOLE_RUN[1] - length));
  filter({ time: length < WHOLE_RUN[1] ? [from, from + length] : null });
}
