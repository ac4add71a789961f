/** @typedef {{ before: string, removed: string, added: string, after: string }} Difference One changed place, with the text around it. */

/** The number of unchanged characters that are shown on each side of a change. */
const contextLength = 30;

/** Two changes are separate places if an unchanged text of this length is found between them. */
const anchorLength = 2 * contextLength;

/**
 * Returns the places at which two texts differ, in order. An ellipsis marks where unchanged text is left out.
 * @param {string} old
 * @param {string} now
 * @returns {Difference[]}
 */
export function differencesOf(old, now) {
  /** @type {(start: number, end: number, newStart: number, newEnd: number) => Difference[]} */
  const between = (start, end, newStart, newEnd) => {
    while (start < end && newStart < newEnd && old.codePointAt(start) === now.codePointAt(newStart))
      [start, newStart] = [start + 1, newStart + 1];
    while (start < end && newStart < newEnd && old[end - 1] === now[newEnd - 1] && old.codePointAt(end - 2) === now.codePointAt(newEnd - 2))
      [end, newEnd] = [end - 1, newEnd - 1];
    // The loop above also compares the preceding character, so that it splits no surrogate pair.
    if (start < end && newStart < newEnd && old[end - 1] === now[newEnd - 1] && old[end - 1].isWellFormed())
      [end, newEnd] = [end - 1, newEnd - 1];
    const [removed, added] = [old.slice(start, end), now.slice(newStart, newEnd)];
    if (removed === added)
      return [];
    const middle = Math.floor((removed.length - anchorLength) / 2);
    const found = middle > 0 ? nearest(added, removed.slice(middle, middle + anchorLength), middle) : -1;
    if (found >= 0)
      return [...between(start, start + middle, newStart, newStart + found), ...between(start + middle, end, newStart + found, newEnd)];
    const [from, to] = [Math.max(0, start - contextLength), end + contextLength];
    const [before, after] = [(from > 0 ? '…' : '') + old.slice(from, start), old.slice(end, to) + (to < old.length ? '…' : '')];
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
