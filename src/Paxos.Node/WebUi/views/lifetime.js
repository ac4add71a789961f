/** @import { Register } from '../store.js' */
import { h } from '../dom.js';
import { remainingMs } from '../store.js';
import { timeLeft, ttlOf } from '../values.js';

/**
 * Creates the editor's fields for the end of a register. The time to live counts down until the visitor types one, which then counts from
 * the save. So a save always writes what the fields show.
 * @param {Register} register
 */
export function lifetimeFields({ expiresAt, session }) {
  /** True while the register that the form follows has the deadline in the field. */
  let isStored = true;

  /** Counts the visitor's edits, and those of them that are saved. */
  let [edits, savedEdits] = [0, 0];

  const ttl = h('input', { id: 'ttl', autocomplete: 'off', spellcheck: 'false', oninput: () => {
    detach();
    edits++;
  } });
  const keepsSession = h('input', { type: 'checkbox', checked: session !== undefined, onchange: () => {
    edits++;
    show();
  } });

  function show() {
    ttl.placeholder = keepsSession.checked ? 'when its session ends' : 'never';
    const left = expiresAt === undefined ? ttl.value : timeLeft(remainingMs(expiresAt, Date.now()));
    if (left === ttl.value)
      return;
    // The visitor may be about to type.
    const [start, end, length] = [ttl.selectionStart, ttl.selectionEnd, ttl.value.length];
    ttl.value = left;
    if (document.activeElement === ttl)
      ttl.setSelectionRange(start === length ? left.length : start, end === length ? left.length : end);
  }

  /** Stops the countdown. The time in the field counts from the next save, and no stored deadline replaces it. */
  function detach() {
    [isStored, expiresAt] = [false, undefined];
  }

  show();

  /** The time that the countdown began with. */
  let whole = ttl.value;

  return {
    elements: [
      h('label', { for: 'ttl' }, 'Delete it after (seconds, or 5m, 1h)'), ttl,
      session !== undefined && h('label', {}, keepsSession, ` Delete it when session ${session} ends`),
    ],

    show,
    detach,

    isUnsaved: () => edits !== savedEdits,

    /**
     * Takes the deadline from a later read of the version in the form.
     * @param {Register} now
     */
    follow(now) {
      if (isStored)
        expiresAt = now.expiresAt;
    },

    /** Ends the countdown of a register that is gone, and shows the time that it began with. */
    rewind() {
      if (expiresAt !== undefined)
        ttl.value = whole;
      detach();
    },

    /** Returns the query of a write, and a function to call after its success. */
    toWrite() {
      show();
      const time = expiresAt === undefined ? ttlOf(ttl.value) : String(remainingMs(expiresAt, Date.now()) / 1000);
      const [sentEdits, typed] = [edits, expiresAt === undefined ? ttl.value : whole];
      return {
        query: String(new URLSearchParams({ ...time && { ttl: time }, ...keepsSession.checked && { session: String(session) } })),
        saved() {
          [savedEdits, whole] = [sentEdits, typed];
          isStored = edits === sentEdits;
        },
      };
    },
  };
}
