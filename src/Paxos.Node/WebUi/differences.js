/** @typedef {{ before: string, removed: string, added: string, after: string }} Difference One changed place, with the text around it. */

/** The number of unchanged characters that are shown on each side of a change. */
const contextLength = 30;

/** Two changes are separate places if an unchanged text of this length is found between them. */
const anchorLength = 2 * contextLength;

/** Where such a text is taken from, as shares of the changed range. Each of them may contain a change itself. */
const anchorShares = [.5, .25, .75, .37, .63, .12, .88];

/**
 * Returns true if an index lies between the two halves of a surrogate pair.
 * @param {string} text
 * @param {number} index
 */
const splitsPair = (text, index) => (text.codePointAt(index - 1) ?? 0) > 0xffff;

/**
 * Returns the places at which two texts differ, in order. An ellipsis marks where unchanged text is left out.
 * @param {string} old
 * @param {string} now
 * @returns {Difference[]}
 */
export function differencesOf(old, now) {
  /** @type {(start: number, end: number, newStart: number, newEnd: number) => Difference[]} */
  const between = (start, end, newStart, newEnd) => {
    while (start < end && newStart < newEnd && old[start] === now[newStart])
      [start, newStart] = [start + 1, newStart + 1];
    while (start < end && newStart < newEnd && old[end - 1] === now[newEnd - 1])
      [end, newEnd] = [end - 1, newEnd - 1];
    if (start === end && newStart === newEnd)
      return [];
    for (const share of end - start > 2 * anchorLength ? anchorShares : []) {
      const at = Math.ceil((end - start - anchorLength) * share);
      const found = nearest(now.slice(newStart, newEnd), old.slice(start + at, start + at + anchorLength), at);
      if (found >= 0)
        return [...between(start, start + at, newStart, newStart + found), ...between(start + at, end, newStart + found, newEnd)];
    }
    const [early, late] = [splitsPair(old, start) || splitsPair(now, newStart), splitsPair(old, end) || splitsPair(now, newEnd)].map(Number);
    const [removed, added] = [old.slice(start - early, end + late), now.slice(newStart - early, newEnd + late)];
    const [from, to] = [Math.max(0, start - contextLength), end + contextLength].map((index) => index - Number(splitsPair(old, index)));
    const before = (from > 0 ? '…' : '') + old.slice(from, start - early);
    const after = old.slice(end + late, to) + (to < old.length ? '…' : '');
    return [{ before, removed, added, after }];
  };
  return between(0, old.length, 0, now.length);
}

/**
 * Returns the index of the occurrence that is nearest to a position, or -1.
 * @param {string} text
 * @param {string} part
 * @param {number} position
 */
function nearest(text, part, position) {
  const [earlier, later] = [text.lastIndexOf(part, position), text.indexOf(part, position)];
  return earlier < 0 || (later >= 0 && later - position < position - earlier) ? later : earlier;
}
