import { setAddress } from './address.js';

/**
 * Says what the visitor would lose by leaving, in one sentence. Undefined: nothing.
 * @typedef {() => string | undefined} Draft
 */

/** @type {Set<Draft>} */
const drafts = new Set();

const losses = () => [...drafts].flatMap((draft) => draft() ?? []);

/**
 * Protects typed text. The page asks before it leaves the view, reloads or closes.
 * @param {Draft} draft
 * @returns {() => void} Ends the protection.
 */
export function protect(draft) {
  drafts.add(draft);
  addEventListener('beforeunload', askBeforeUnload);
  return () => void drafts.delete(draft);
}

export const hasDrafts = () => losses().length > 0;

/** Returns true if nothing would be lost, or if the visitor accepts the loss. */
export function mayLeave() {
  const lost = losses();
  return lost.length === 0 || confirm(`${lost.join(' ')} Leave anyway?`);
}

/** Lets the page reload without a second question, after the visitor has accepted the loss. */
export function discardDrafts() {
  drafts.clear();
}

/**
 * Undoes a change of the address if the visitor wants to stay. It must listen before the views, because it hides the event from them.
 * @param {HashChangeEvent} event
 */
export function guardAddress(event) {
  if (mayLeave())
    return;
  event.stopImmediatePropagation();
  // After Back, replaceState would overwrite the earlier entry of the history.
  setAddress(event.oldURL, 'pushState');
}

/** @param {BeforeUnloadEvent} event */
function askBeforeUnload(event) {
  if (hasDrafts())
    event.preventDefault();
}
