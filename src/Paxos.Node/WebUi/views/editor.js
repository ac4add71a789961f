/** @import { ApiError, App } from '../app.js' */
/** @import { Register } from '../store.js' */
import { h, update } from '../dom.js';
import { mayLeave, protect } from '../drafts.js';
import { avoidPointer } from '../gestures.js';
import { absent, failureOf, isResultOf, mayHaveHappened, once, readRegister, versionOf } from '../store.js';
import { may } from '../user.js';
import { encodePath, textOf } from '../values.js';
import { lifetimeChangesOf, valueChangesOf } from './conflict.js';
import { exactText } from './exact.js';
import { lifetimeFields } from './lifetime.js';
import { live } from './live.js';

/** @typedef {{ bytes: Uint8Array<ArrayBuffer>, query: string, isKept: boolean, saved: (version: number) => string }} Save */

/**
 * Creates the form that writes and deletes one register. A field that the visitor has not changed follows the stored register. A node's
 * answer never overwrites a changed field. A write sends what the fields show, and succeeds only for the version that the visitor has seen.
 * @param {App} app
 * @param {Register} register
 * @param {object} owner
 * @param {(outcome: string) => void} owner.written Called after each write. It gets the outcome if the form is gone, and otherwise ''.
 * @param {(register: Register) => void} owner.restart Replaces the form with one for this register.
 * @param {(key: string) => void} owner.closed Called after the visitor has closed the form.
 */
export function editor(app, register, { written, restart, closed }) {
  /** The register that a write replaces. */
  let base = register;

  /** The stored bytes, if they are not text. A save writes them back. @type {Uint8Array<ArrayBuffer> | undefined} */
  let binary;

  /** What the fields held when they were last loaded or saved. @type {{ key: string, value?: string }} */
  let saved = { key: register.key, value: '' };

  /** The saves whose outcome is unknown. At most one of them can replace the base. @type {Save[]} */
  let unconfirmed = [];

  /** The register that the visitor is asked about. @type {Register | undefined} */
  let offered;

  let isWriting = false;
  const heading = h('h2', { class: 'path' });
  const key = h('input', { id: 'key', required: true, autocomplete: 'off', spellcheck: 'false', class: 'mono', value: saved.key,
    readonly: base.version > 0, onkeydown: moveToValue, oninput: () => {
      current.end();
      rebase(absent(key.value));
      lifetime.follow(base, false);
    } });
  const value = h('textarea', { id: 'value', rows: 8, spellcheck: 'false', class: 'mono' });
  const text = exactText(value);
  const notText = h('p', {}, 'This value is not text, so the page cannot edit it. Saving keeps its bytes.');
  const lifetime = lifetimeFields();
  const store = h('button', { class: 'primary' }, 'Save');
  const remove = h('button', { type: 'button', class: 'danger', onclick: confirmDelete }, 'Delete');
  const [news, age, limit] = [h('div', { role: 'status' }), h('p', { class: 'muted' }), h('p', { class: 'muted' })];
  const change = h('p', { class: 'problem', role: 'status' });
  const [lifetimeChanges, valueChanges] = [h('div', { class: 'details' }), h('div', { class: 'details' })];
  const discard = h('button', { type: 'button', onclick: discardMine });
  const choice = h('div', { class: 'inline' }, h('button', { type: 'button', onclick: keepMine }, 'Keep mine'), discard);
  const conflict = h('div', { class: 'conflict' }, change, choice, lifetimeChanges, valueChanges);
  // The news and the conflict stand below Save, so that they do not move it.
  const form = h('form', { class: 'panel editor', onsubmit: put, oninput: () => news.querySelector('.saved')?.remove() },
    heading,
    h('label', { for: 'key' }, 'Key'), key,
    h('label', { for: 'value' }, 'Value'), value, notText,
    ...lifetime.elements,
    h('div', { class: 'inline' }, store, remove, h('button', { type: 'button', onclick: close }, 'Close')),
    limit, age, news, conflict);

  const current = live((signal) => readRegister(app, base.key, signal), (fact) => {
    age.textContent = fact.line();
    // The visitor's own write must not look like that of somebody else.
    if (fact.current && !isWriting)
      compare(fact.current);
    lifetime.show();
    describe();
  });
  const isEdited = () => text.read() !== saved.value;
  const isUnsaved = () => isEdited() || (!key.readOnly && key.value !== saved.key) || lifetime.isUnsaved();
  const release = protect(() => isWriting ? `The write of "${base.key}" has no answer yet.`
    : isUnsaved() ? `Your changes to "${base.key}" are not saved.`
    : offered?.version === 0 && !store.hidden ? `"${base.key}" is gone, and the form has the only copy of its value.` : undefined);

  /** @param {Register} now */
  function compare(now) {
    const mine = unconfirmed.find((save) => isResultOf(now, save));
    if (now.version === base.version) {
      // The stored deadline is newer than that of a register which the form has saved.
      base = now;
      lifetime.follow(now, true);
      withdraw();
    } else if (mine) {
      news.replaceChildren(h('p', { class: 'saved' }, mine.saved(now.version)));
    } else if (now.version > 0 && base.version > 0 && !isUnsaved() && unconfirmed.length === 0) {
      follow(now);
      rebase(now);
      news.replaceChildren(h('p', { class: 'saved' }, `Somebody has written version ${now.version}, which you see now.`));
    } else {
      offer(now);
    }
  }

  /**
   * Shows a register in the fields that the visitor has not changed.
   * @param {Register} now
   */
  function follow(now) {
    lifetime.follow(now, false);
    // If the register is gone, the form has the only copy of its value.
    if (isEdited() || now.version === 0)
      return;
    const stored = textOf(now.bytes);
    binary = stored === null ? now.bytes : undefined;
    text.load(stored ?? '');
    saved = { ...saved, value: text.read() };
    describe();
  }

  /** @param {Register} next */
  function rebase(next) {
    base = next;
    unconfirmed = [];
    age.textContent = '';
    news.replaceChildren();
    withdraw();
  }

  function describe() {
    const [isGone, mayWrite] = [offered?.version === 0, may(app.user, 'write', base.key)];
    update(heading, h('h2', { class: 'path' }, ...base.version === 0 ? ['New register']
      : ['Register ', h('code', { class: 'exact' }, base.key), isGone ? ' is gone' : `, version ${base.version}`]));
    remove.hidden = base.version === 0 || isGone || !mayWrite;
    store.hidden = store.disabled = !mayWrite && base.key !== '';
    choice.hidden = store.hidden;
    limit.textContent = store.hidden ? `You have no permission to write "${base.key}".` : '';
    value.readOnly = key.readOnly && !mayWrite && !isUnsaved();
    lifetime.setReadOnly(value.readOnly);
    value.disabled = binary !== undefined;
    notText.hidden = !value.disabled;
  }

  /** @param {KeyboardEvent} event */
  function moveToValue(event) {
    if (event.key !== 'Enter' || event.isComposing)
      return;
    event.preventDefault();
    value.focus();
  }

  /** @param {Event} event */
  function put(event) {
    event.preventDefault();
    const sent = { key: base.key, value: text.read() };
    const bytes = binary ?? new TextEncoder().encode(sent.value);
    const ending = lifetime.toWrite();
    /** @type {Save} */
    const save = { bytes, query: ending.query, isKept: ending.isKept && base.version > 0, saved(version) {
      saved = sent;
      // The visitor has typed another key meanwhile, so the form holds a new register.
      if (base.key !== sent.key) {
        saved = { key: sent.key };
        return `Saved "${sent.key}" as version ${version}.`;
      }
      key.readOnly = true;
      rebase({ ...ending.saved(), key: sent.key, version, bytes });
      return isUnsaved() ? `Version ${version} is saved, but not what you have typed since.` : `Saved as version ${version}.`;
    } };
    write(save, (response) => save.saved(versionOf(response)));
  }

  function confirmDelete() {
    if (!confirm(`Delete the register "${base.key}"?${isUnsaved() ? ' Your unsaved changes are lost too.' : ''}`))
      return;
    const [name, typed] = [base.key, value.value];
    write(undefined, () => {
      if (base.key === name && value.value === typed) {
        end();
      } else {
        rebase(absent(base.key));
        follow(base);
      }
      return 'Deleted.';
    });
  }

  /**
   * @param {Save | undefined} save Undefined: the register is deleted.
   * @param {(response: Response) => string} succeeded Returns the text for the visitor.
   */
  async function write(save, succeeded) {
    if (isWriting)
      return;
    const { key: name, version } = base;
    const [method, query, body] = save ? ['PUT', save.isKept ? 'keep-lifetime=true' : save.query, save.bytes] : ['DELETE', ''];
    const headers = { ...once(), ...version ? { 'If-Match': `"${version}"` } : { 'If-None-Match': '*' } };
    const nothing = save ? 'Not saved.' : 'Not deleted.';
    let [outcome, mayExist] = [h('p', { class: 'problem' }), false];
    isWriting = true;
    news.replaceChildren(save ? 'Saving…' : 'Deleting…');
    try {
      const response = await app.api(`/v1/registers/${encodePath(name)}${query && `?${query}`}`, { method, headers, body });
      outcome = h('p', { class: 'saved' }, succeeded(response));
    } catch (error) {
      const isConflict = /** @type {ApiError} */ (error).status === 412;
      outcome.append(!isConflict ? failureOf(error, nothing)
        : save && unconfirmed.length > 0 ? `"${name}" has changed, perhaps by your earlier save.`
        : `${nothing} "${name}" ${version ? 'has changed or ended since you loaded it' : 'exists already'}.`);
      mayExist = base.key === name && (isConflict || mayHaveHappened(error));
      if (save && mayExist && !isConflict)
        unconfirmed.push(save);
    }
    isWriting = false;
    news.replaceChildren(outcome);
    // A read from before the write may still be on its way.
    if (form.isConnected && (base.version > 0 || mayExist))
      current.begin();
    else
      current.end();
    written(form.isConnected ? '' : `"${name}": ${outcome.textContent}`);
  }

  /**
   * Lets the visitor choose between the changes in the form and the stored register.
   * @param {Register} now
   */
  function offer(now) {
    const earlier = offered;
    offered = now;
    // The fields of a new register are all the visitor's own.
    if (key.readOnly)
      follow(now);
    describe();
    news.querySelector('.saved')?.remove();
    update(change, h('p', { class: 'problem', role: 'status' }, now.version === 0 ? 'The register was deleted, or has expired.'
      : `${base.version ? 'Somebody has changed it.' : 'This key is taken.'} It has version ${now.version} now.`));
    update(lifetimeChanges, h('div', { class: 'details' }, ...now.version === 0 ? [] : lifetimeChangesOf(base, now)));
    // Each poll calls this function, and the values may be large.
    if (now.version !== earlier?.version)
      valueChanges.replaceChildren(...now.version === 0 ? [] : valueChangesOf(base, now));
    update(discard, h('button', { type: 'button' }, now.version ? 'Discard mine and take this one' : 'Discard my text'));
    conflict.hidden = false;
    if (!earlier)
      avoidPointer(discard);
  }

  function withdraw() {
    offered = undefined;
    conflict.hidden = true;
    describe();
  }

  function discardMine() {
    if (offered && confirm(`Discard the text in the form for "${base.key}"? It is not stored anywhere.`))
      restart(offered);
  }

  /** Changes only the version that a save replaces. The visitor's changes stay as they are. */
  function keepMine() {
    const now = offered ?? base;
    if (key.readOnly)
      follow(now);
    else
      lifetime.impose(now);
    // From now on, the value counts as changed, even if the visitor restores an earlier text.
    if (now.version === 0 || !key.readOnly || isEdited())
      saved = { key: saved.key };
    rebase(now);
    news.replaceChildren(now.version ? 'Your changes are still here. Save them to replace the stored register.'
      : 'Your text is still here. Check its time to live, and save it to create the register again.');
    store.focus();
  }

  function close() {
    if (!mayLeave())
      return;
    end();
    closed(base.key);
  }

  function end() {
    release();
    current.end();
    form.remove();
  }

  follow(register);
  rebase(register);
  if (register.version > 0)
    current.begin();
  key.setSelectionRange(key.value.length, key.value.length);
  return { element: form, end, focus: () => (register.version ? value : key).focus() };
}
