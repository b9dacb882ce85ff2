/** Line-by-line differences between two texts. */

import { h } from './preact.js';

/** Bounds the table of `compare` to 8 MB. A larger change is shown as one replacement. */
const MAX_CELLS = 4_000_000;

const removed = (text) => h('del', null, `- ${text}`);
const added = (text) => h('ins', null, `+ ${text}`);
const unchanged = (text) => h('span', null, `  ${text}`);

/** Renders the edits that keep a longest common subsequence of the lines. */
function compare(before, after) {
  const width = after.length + 1;
  if ((before.length + 1) * width > MAX_CELLS) {
    return [...before.map(removed), ...after.map(added)];
  }
  const lengths = new Uint16Array((before.length + 1) * width);
  const commonFrom = (i, j) => lengths[i * width + j];
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1; j >= 0; j--) {
      lengths[i * width + j] = before[i] === after[j] ? commonFrom(i + 1, j + 1) + 1 : Math.max(commonFrom(i + 1, j), commonFrom(i, j + 1));
    }
  }
  const lines = [];
  let i = 0;
  let j = 0;
  while (i < before.length && j < after.length) {
    if (before[i] === after[j]) {
      lines.push(unchanged(before[i]));
      i++;
      j++;
    } else {
      lines.push(commonFrom(i + 1, j) >= commonFrom(i, j + 1) ? removed(before[i++]) : added(after[j++]));
    }
  }
  return [...lines, ...before.slice(i).map(removed), ...after.slice(j).map(added)];
}

function commonPrefixLength(first, second) {
  const index = first.findIndex((line, at) => line !== second[at]);
  return index < 0 ? first.length : index;
}

/** Shows the text `after`, with the lines that were added to or removed from `before` marked. */
export function Diff({ before, after }) {
  const [oldLines, newLines] = [before, after].map((text) => text.split(/\r?\n/));
  const prefix = commonPrefixLength(oldLines, newLines);
  const suffix = commonPrefixLength(oldLines.slice(prefix).reverse(), newLines.slice(prefix).reverse());
  const middleOf = (lines) => lines.slice(prefix, lines.length - suffix);
  return h(
    'pre',
    { class: 'diff', tabIndex: 0 },
    newLines.slice(0, prefix).map(unchanged),
    compare(middleOf(oldLines), middleOf(newLines)),
    newLines.slice(newLines.length - suffix).map(unchanged),
  );
}
