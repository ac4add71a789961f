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

  /** The visitor's changes that are not saved. The session is null if the register is to leave it. @type {{ ttl?: string, session?: null }} */
  let changes = {};

  /** The time to live that the visitor has typed for the last save. Empty: there was none, or somebody has written since. */
  let savedTtl = '';

  /** True from the save of a typed time to live until the node has told the deadline. */
  let isAwaited = false;

  const ttl = h('input', { id: 'ttl', autocomplete: 'off', spellcheck: 'false', oninput: () => changes = { ...changes, ttl: ttl.value } });
  const keepsSession = h('input', { type: 'checkbox', onchange: () => {
    changes = { ...changes, session: keepsSession.checked ? undefined : null };
    show();
  } });
  const sessionText = h('span');
  const sessionLabel = h('label', {}, keepsSession, sessionText);

  const session = () => changes.session === null ? undefined : stored.session;

  function show() {
    sessionLabel.hidden = stored.session === undefined;
    sessionText.textContent = ` Delete it when session ${stored.session} ends`;
    keepsSession.checked = session() !== undefined;
    ttl.placeholder = keepsSession.checked ? 'when its session ends' : 'never';
    const left = changes.ttl ?? (isAwaited ? savedTtl
      : stored.expiresAt === undefined ? '' : timeLeft(remainingMs(stored.expiresAt, Date.now())));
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

    isUnsaved: () => changes.ttl !== undefined || changes.session === null,

    /** @param {boolean} isReadOnly */
    setReadOnly(isReadOnly) {
      ttl.readOnly = keepsSession.disabled = isReadOnly;
    },

    /**
     * Shows the stored register in the fields that the visitor has not changed.
     * @param {Register} now
     * @param {boolean} isOwn True if it is the version that the form has loaded or saved.
     */
    follow(now, isOwn) {
      // The register is gone, so only the time that the visitor has typed can give it a deadline again.
      if (now.version === 0 && savedTtl)
        changes = { ...changes, ttl: changes.ttl ?? savedTtl };
      if (!isOwn)
        savedTtl = '';
      [stored, isAwaited] = [now, false];
      show();
    },

    /** Returns the lifetime in the fields as the query of a write, and a function to call after its success. */
    toWrite() {
      const [sent, { expiresAt }, id] = [changes, stored, session()];
      const time = sent.ttl !== undefined || isAwaited ? ttlOf(sent.ttl ?? savedTtl)
        : expiresAt === undefined ? '' : String(remainingMs(expiresAt, Date.now()) / 1000);
      const query = String(new URLSearchParams({ ...time && { ttl: time }, ...id !== undefined && { session: String(id) } }));
      return {
        query,

        /** True if the register has a lifetime that the visitor has not changed. The node can keep that exactly. */
        isKept: query !== '' && sent.ttl === undefined && sent.session !== null,

        saved() {
          savedTtl = sent.ttl ?? savedTtl;
          isAwaited ||= sent.ttl !== undefined;
          stored = { expiresAt: sent.ttl === undefined ? expiresAt : undefined, session: id };
          changes = { ...changes.ttl !== sent.ttl && { ttl: changes.ttl }, ...changes.session !== sent.session && { session: changes.session } };
          show();
        },
      };
    },
  };
}
