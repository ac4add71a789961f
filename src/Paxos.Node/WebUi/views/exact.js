import { editable, withEdits, withPaste } from '../edits.js';

/**
 * Remembers what a text area cannot hold: the line ends and the byte order mark of the loaded text, and the line ends of a pasted one.
 * @param {HTMLTextAreaElement} area
 */
export function exactText(area) {
  let [mark, original] = ['', ''];

  /** True if pasted lines are to end like those of the loaded text around them. */
  let hasOwnEnds = false;

  // With the space, a pasted byte order mark stays an ordinary character.
  const body = () => withEdits(` ${original}`, ` ${area.value}`).slice(1);

  area.addEventListener('paste', ({ clipboardData }) => {
    const { selectionStart: start, selectionEnd: end, value } = area;
    const pasted = clipboardData?.getData('text/plain');
    if (!pasted || area.readOnly)
      return;
    if (end - start === value.length && pasted.startsWith(mark))
      mark = '';
    hasOwnEnds &&= end - start < value.length;
    if (!hasOwnEnds)
      original = withPaste(body(), start, end, pasted);
  });

  return {
    /** @param {string} text */
    load(text) {
      mark = text.startsWith('\uFEFF') ? text[0] : '';
      original = text.slice(mark.length);
      hasOwnEnds = /[\r\n]/.test(original);
      // An assignment would move the caret, even if the text is the same.
      if (area.value !== editable(text))
        area.value = editable(text);
    },

    read: () => mark + body(),
  };
}
