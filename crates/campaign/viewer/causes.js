// The causes and the effects of events.

/** The first rows of the events that an event has scheduled, by event. */
const effects = grouped(
  run.rows.scheduled.map((_, row) => row).filter((row) => run.rows.scheduled[row] > 0),
  (row) => run.rows.scheduled[row],
);

/** Whether the page has an event. That of a long run lacks some. */
function isKnown(event) {
  const row = rowOf(event);
  return event > 0 && rows.event[row] === event && rows.kind(row) !== "cut";
}

/**
 * Marks the rows of the failure, of the story, and of all events that these depend on.
 *
 * The failure alone would not do: no message leads from a lost write or from a partition to the read that shows the damage.
 */
function findCauses() {
  const [events, marks] = [new Uint8Array((rows.event.at(-1) ?? 0) + 1), new Uint8Array(rows.count)];
  if (!failure) return marks.fill(1);
  for (const row of [rowOf(failure.event), ...story.keys(), ...evidence]) events[rows.event[row]] = 1;
  // A cause comes before its effect.
  for (let row = rows.count - 1; row >= 0; row--) {
    marks[row] = events[rows.event[row]];
    if (marks[row]) events[run.rows.scheduled[row]] = events[run.rows.previous[row]] = 1;
  }
  return marks;
}

const isCause = findCauses();
