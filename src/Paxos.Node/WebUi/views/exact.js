import { editable, withEdits, withPaste } from '../edits.js';

/**
 * Remembers what a text area cannot hold: the line ends and the byte order mark of the loaded text, and the line ends of a pasted one.
 * @param {HTMLTextAreaElement} area
 */
export function exactText(area) {
  let [mark, original] = ['', ''];

  /** True if new lines are to end like those of the loaded text around them. */
  let hasOwnEnds = false;

  /** What an undo can bring back, by the text that the area showed. @type {Map<string, [mark: string, original: string]>} */
  const earlier = new Map();

  // The leading space keeps withEdits from taking a pasted byte order mark for that of the text.
  const body = () => withEdits(` ${original}`, ` ${area.value}`).slice(1);
  const remember = () => earlier.set(area.value, [mark, body()]);

  area.addEventListener('paste', ({ clipboardData }) => {
    const { selectionStart: start, selectionEnd: end, value } = area;
    const pasted = clipboardData?.getData('text/plain');
    if (!pasted || area.readOnly)
      return;
    remember();
    if (end - start === value.length && pasted.startsWith(mark))
      mark = '';
    hasOwnEnds &&= end - start < value.length;
    if (!hasOwnEnds)
      original = withPaste(body(), start, end, pasted);
  });
  area.addEventListener('beforeinput', ({ inputType }) => {
    if (inputType !== 'insertFromPaste' && (inputType.startsWith('history') || area.selectionStart !== area.selectionEnd))
      remember();
  });
  area.addEventListener('input', (event) => {
    const undone = /** @type {InputEvent} */ (event).inputType?.startsWith('history') && earlier.get(area.value);
    if (undone)
      [mark, original] = undone;
    else if (!hasOwnEnds)
      original = body();
  });

  return {
    /** @param {string} text */
    load(text) {
      mark = text.startsWith('\uFEFF') ? text[0] : '';
      original = text.slice(mark.length);
      hasOwnEnds = /[\r\n]/.test(original);
      // An assignment would move the caret, even if the text is the same.
      if (area.value === editable(text))
        return;
      area.value = editable(text);
      earlier.clear();
    },

    read: () => mark + body(),
  };
}
