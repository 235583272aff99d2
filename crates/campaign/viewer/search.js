// The search. It reads each row as the list shows it: its time, its process and its text.

/** The count stops here, so that a common word costs no more than a rare one. */
const MATCHES_MAX = 1000;

/** The lines of all rows in lower case, in blocks. One search of a long text is far faster than many searches of short ones. */
const lineBlocks = [];
/** The position of each line in its block. */
const lineStarts = new Uint32Array(rows.count);
for (let first = 0; first < rows.count; first += BLOCK) {
  const lines = Array.from({ length: Math.min(BLOCK, rows.count - first) }, (_, at) => rows.line(first + at).toLowerCase());
  lines.reduce((start, line, at) => (lineStarts[first + at] = start) + line.length + 1, 0);
  lineBlocks.push(lines.join("\n"));
}

/** The last text, and the blocks that have it. A further letter can only remove some. */
let searched = { text: "", blocks: [...lineBlocks.keys()] };

const wanted = () => filters.search.toLowerCase();

function blocksWith(text) {
  if (text !== searched.text) {
    const blocks = text.includes(searched.text) ? searched.blocks : [...lineBlocks.keys()];
    searched = { text, blocks: blocks.filter((block) => lineBlocks[block].includes(text)) };
  }
  return searched.blocks;
}

/** Returns the rows of a block that have the text, and that `next` does not skip. That returns the first row to try, from a row on. */
function matchesIn(block, next) {
  const [text, end, found] = [wanted(), Math.min(rows.count, (block + 1) * BLOCK), []];
  for (let row = next(block * BLOCK); row < end; ) {
    const at = lineBlocks[block].indexOf(text, lineStarts[row]);
    if (at < 0) break;
    while (row + 1 < end && lineStarts[row + 1] <= at) row++;
    if (next(row) === row) found.push(row);
    row = next(row + 1);
  }
  return found;
}

const nextShown = (row) => shown[lowerBound(shown, row)] ?? Infinity;

/** A row of the story has other words. */
function isMatch(row) {
  const told = (line) => `${seconds(rows.time[row])} ${line.who} ${line.what}`;
  const lines = filters.scope === "story" ? story.get(row).map(told) : [rows.line(row)];
  return wanted() !== "" && lines.some((line) => line.toLowerCase().includes(wanted()));
}

function countMatches(next) {
  let count = 0;
  for (const block of blocksWith(wanted())) if ((count += matchesIn(block, next).length) > MATCHES_MAX) break;
  return count;
}

/** Returns the next shown match after a row, or the previous one. The search goes on at the other end. */
function nextMatch(row, isBackwards) {
  const isAhead = (other) => (isBackwards ? other < row : other > row);
  const ordered = (values) => (isBackwards ? values.toReversed() : values);
  if (filters.scope === "story") {
    const all = ordered([...shown].filter(isMatch));
    return all.find(isAhead) ?? all[0];
  }
  const blocks = ordered(blocksWith(wanted()));
  const ahead = blocks.filter((block) => isAhead(block * BLOCK) || isAhead((block + 1) * BLOCK - 1));
  for (const [index, block] of [...ahead, ...blocks].entries()) {
    const found = ordered(matchesIn(block, nextShown)).find((other) => index >= ahead.length || isAhead(other));
    if (found !== undefined) return found;
  }
}

/** Counts the matches, and offers those that the filters hide. */
function showMatches() {
  const words = (count) => (count > MATCHES_MAX ? `over ${MATCHES_MAX}` : count);
  const count = () => (filters.scope === "story" ? shown.filter(isMatch).length : countMatches(nextShown));
  const here = wanted() ? count() : 0;
  const all = wanted() && shown.length < rows.count && here <= MATCHES_MAX ? countMatches((row) => row) : 0;
  element("count").textContent = wanted() ? `${words(here)} found` : "";
  element("wider").hidden = all <= here;
  element("wider").textContent = `${words(all)} in all events`;
}
