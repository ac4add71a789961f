/** @import { Register } from '../store.js' */
import { h } from '../dom.js';
import { remainingMs } from '../store.js';
import { timeLeft, ttlOf } from '../values.js';

/**
 * Creates the editor's fields for the end of a register. Each field shows the stored register until the visitor changes it, and again after
 * the save. A typed time to live counts from the save.
 */
export function lifetimeFields() {
  /** @type {Pick<Register, 'expiresAt' | 'session'>} */
  let stored = {};

  /** The visitor's changes that are not saved: a time to live, and the session to leave. @type {{ ttl?: string, left?: number }} */
  let changes = {};

  /** The time to live that the visitor has typed for the last save. Empty: there was none, or somebody has written since. */
  let savedTtl = '';

  /** True while the field shows `savedTtl`, because the node has not told the deadline yet, or because the register is gone. */
  let showsSaved = false;

  const ttl = h('input', { id: 'ttl', autocomplete: 'off', spellcheck: 'false', oninput: () => changes = { ...changes, ttl: ttl.value } });
  const keepsSession = h('input', { type: 'checkbox', onchange: () => {
    changes = { ...changes, left: keepsSession.checked ? undefined : stored.session };
    show();
  } });
  const sessionText = h('span');
  const sessionLabel = h('label', {}, keepsSession, sessionText);

  const session = () => stored.session === changes.left ? undefined : stored.session;
  const typed = () => changes.ttl ?? (showsSaved ? savedTtl : undefined);
  const isUnsaved = () => changes.ttl !== undefined || session() !== stored.session;

  function show() {
    sessionLabel.hidden = stored.session === undefined;
    sessionText.textContent = ` Delete it when session ${stored.session} ends`;
    keepsSession.checked = session() !== undefined;
    ttl.placeholder = keepsSession.checked ? 'when its session ends' : 'never';
    const left = typed() ?? (stored.expiresAt === undefined ? '' : timeLeft(remainingMs(stored.expiresAt, Date.now())));
    if (left === ttl.value)
      return;
    // The visitor may be about to type.
    const [start, end, length] = [ttl.selectionStart, ttl.selectionEnd, ttl.value.length];
    ttl.value = left;
    if (document.activeElement === ttl)
      ttl.setSelectionRange(start === length ? left.length : start, end === length ? left.length : end);
  }

  return {
    elements: [h('label', { for: 'ttl' }, 'Delete it after (seconds, or 5m, 1h)'), ttl, sessionLabel],

    show,
    isUnsaved,

    /** @param {boolean} isReadOnly */
    setReadOnly(isReadOnly) {
      ttl.readOnly = keepsSession.disabled = isReadOnly;
    },

    /**
     * Shows the stored register in the fields that the visitor has not changed.
     * @param {Register} now
     * @param {boolean} isSameVersion True if the form has loaded or saved this version.
     */
    follow(now, isSameVersion) {
      if (now.version > 0 && !isSameVersion)
        savedTtl = '';
      [stored, showsSaved] = [now, now.version === 0];
      show();
    },

    /**
     * Treats what the fields show as the visitor's changes to an existing register. Call it if the key of a new register is taken.
     * @param {Register} other
     */
    impose(other) {
      [stored, changes] = [other, { ttl: ttl.value, left: other.session }];
      show();
    },

    /** Returns the lifetime in the fields as the query of a write, and a function to call after its success. */
    toWrite() {
      const [sent, text, { expiresAt }, id] = [changes, typed(), stored, session()];
      const time = text !== undefined ? ttlOf(text) : expiresAt === undefined ? '' : String(remainingMs(expiresAt, Date.now()) / 1000);
      const query = String(new URLSearchParams({ ...time && { ttl: time }, ...id !== undefined && { session: String(id) } }));
      return {
        query,

        /** True if the register has a lifetime that the visitor has not changed. The node can keep that exactly. */
        isKept: query !== '' && !isUnsaved(),

        /** Returns what is known about the lifetime of the saved register. */
        saved() {
          [savedTtl, showsSaved] = [text ?? savedTtl, text !== undefined];
          stored = { expiresAt: showsSaved ? undefined : expiresAt, session: id };
          changes = { ...changes, ...changes.ttl === sent.ttl && { ttl: undefined } };
          show();
          return stored;
        },
      };
    },
  };
}
