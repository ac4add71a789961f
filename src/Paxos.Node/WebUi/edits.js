const bom = '\uFEFF';
const lineEnd = /\r\n|\r|\n/g;

/**
 * Returns a text as a text area shows it. A text area knows only LF as a line end.
 * @param {string} text
 */
export function editable(text) {
  return (text.startsWith(bom) ? text.slice(1) : text).replaceAll(lineEnd, '\n');
}

/**
 * Returns the edited text with the byte order mark and the line ends of the original. A new line ends like the line before it.
 * @param {string} original
 * @param {string} edited The changed result of {@link editable}.
 */
export function withEdits(original, edited) {
  const ends = original.match(lineEnd) ?? [];
  const [before, after] = [editable(original).split('\n'), edited.split('\n')];
  const origins = originsOf(before, after);
  let end = ends[0] ?? '\n';
  const lines = after.map((line, i) => {
    end = ends[origins[i]] ?? end;
    return i < after.length - 1 ? line + end : line;
  });
  return (original.startsWith(bom) ? bom : '') + lines.join('');
}

/**
 * Returns a text after a paste into the text area that shows it.
 * @param {string} text
 * @param {number} start Of the selection in the text area, in which CRLF is one character.
 * @param {number} end
 * @param {string} pasted
 */
export function withPaste(text, start, end, pasted) {
  const characters = text.match(/\r\n|./gs) ?? [];
  return characters.slice(0, start).join('') + pasted + characters.slice(end).join('');
}

/**
 * Returns for each line the index that it had before the edit, or -1 if it is new.
 * @param {string[]} before
 * @param {string[]} after
 */
function originsOf(before, after) {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head])
    head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail))
    tail++;
  const [oldLines, newLines] = [before.slice(0, before.length - tail), new Set(after.slice(head, after.length - tail))];
  let next = head;
  return after.map((line, i) => {
    if (i < head)
      return i;
    if (i >= after.length - tail)
      return i + before.length - after.length;
    const found = oldLines.indexOf(line, next);
    if (found >= 0) {
      next = found + 1;
      return found;
    }
    // The line takes the place of an old line that is gone.
    return next < oldLines.length && !newLines.has(oldLines[next]) ? next++ : -1;
  });
}
