/** @import { ApiError, App } from '../app.js' */
/** @import { Register } from '../store.js' */
import { h } from '../dom.js';
import { mayLeave, protect } from '../drafts.js';
import { editable, withEdits } from '../edits.js';
import { absent, failureOf, isResultOf, mayHaveHappened, once, readRegister } from '../store.js';
import { encodePath, textOf } from '../values.js';
import { lifetimeFields } from './lifetime.js';
import { live } from './live.js';

const maxShown = 500;

/** @typedef {{ bytes: Uint8Array<ArrayBuffer>, query: string, saved: (version: number) => string }} Save */

/**
 * Creates the form that writes and deletes one register. A write sends what the fields show, and succeeds only if the register still has
 * the version that the visitor has seen. No answer of a node changes the key or the value in the fields.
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

  /** The fields keep the line ends and the byte order mark of this text. Null: the value is not text. */
  const original = textOf(register.bytes);

  /** What the fields held when they were last loaded or saved. @type {{ key: string, value?: string }} */
  let saved = { key: register.key, value: editable(original ?? '') };

  /** The saves whose outcome is unknown. At most one of them can replace the base. @type {Save[]} */
  let unconfirmed = [];

  /** The version that the visitor is asked about. @type {number | undefined} */
  let offered;

  let isWriting = false;
  const heading = h('h2', { class: 'path' });
  const key = h('input', { id: 'key', required: true, autocomplete: 'off', spellcheck: 'false', class: 'mono', value: saved.key,
    readonly: base.version > 0, onkeydown: moveToValue, oninput: () => {
      current.end();
      rebase(absent(key.value));
    } });
  const value = h('textarea', { id: 'value', rows: 8, spellcheck: 'false', class: 'mono', disabled: original === null }, saved.value);
  const lifetime = lifetimeFields(register);
  const remove = h('button', { type: 'button', class: 'danger', onclick: confirmDelete }, 'Delete');
  const [news, conflict, age] = [h('div', { role: 'status' }), h('div', { role: 'status' }), h('p', { class: 'muted' })];
  const form = h('form', { class: 'panel editor', onsubmit: put, oninput: () => news.querySelector('.saved')?.remove() },
    heading, age,
    h('label', { for: 'key' }, 'Key'), key,
    h('label', { for: 'value' }, 'Value'), value,
    original === null && h('p', {}, 'This value is not text, so the page cannot edit it. Saving keeps its bytes.'),
    ...lifetime.elements,
    news, conflict,
    h('div', { class: 'inline' },
      h('button', { class: 'primary' }, 'Save'), remove, h('button', { type: 'button', onclick: close }, 'Close')));

  const current = live((signal) => readRegister(app, base.key, signal), (fact) => {
    age.textContent = fact.line();
    const now = fact.current;
    // The visitor's own write must not look like that of somebody else.
    if (now && !isWriting) {
      const mine = unconfirmed.find((save) => isResultOf(now, save));
      if (now.version === base.version) {
        lifetime.follow(now);
        withdraw();
      } else if (mine) {
        news.replaceChildren(h('p', { class: 'saved' }, mine.saved(now.version)));
      } else if (now.version !== offered) {
        offer(now);
      }
    }
    lifetime.show();
  });
  const isUnsaved = () => value.value !== saved.value || (!key.readOnly && key.value !== saved.key) || lifetime.isUnsaved();
  const release = protect(() => isWriting ? `The write of "${base.key}" has no answer yet.`
    : isUnsaved() ? `Your changes to "${base.key}" are not saved.` : undefined);

  /** @param {Register} next */
  function rebase(next) {
    base = next;
    unconfirmed = [];
    age.textContent = '';
    news.replaceChildren();
    describe(false);
    withdraw();
  }

  /** @param {boolean} isGone */
  function describe(isGone) {
    heading.replaceChildren(...base.version === 0 ? ['New register']
      : ['Register ', h('code', { class: 'exact' }, base.key), isGone ? ' is gone' : `, version ${base.version}`]);
    remove.hidden = base.version === 0 || isGone;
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
    const sent = { key: base.key, value: value.value };
    const bytes = original === null ? register.bytes : new TextEncoder().encode(withEdits(original, sent.value));
    const ending = lifetime.toWrite();
    /** @type {Save} */
    const save = { bytes, query: ending.query, saved(version) {
      saved = sent;
      // The visitor has typed another key meanwhile, so the form holds a new register.
      if (base.key !== sent.key)
        return `Saved "${sent.key}" as version ${version}.`;
      ending.saved();
      key.readOnly = true;
      rebase({ key: sent.key, version, bytes });
      return isUnsaved() ? `Version ${version} is saved, but not what you have typed since.` : `Saved as version ${version}.`;
    } };
    write(save, (response) => save.saved(Number(response.headers.get('ETag')?.replaceAll(/\D/g, ''))));
  }

  function confirmDelete() {
    if (!confirm(`Delete the register "${base.key}"?${isUnsaved() ? ' Your unsaved changes are lost too.' : ''}`))
      return;
    const [name, text] = [base.key, value.value];
    write(undefined, () => {
      if (base.key === name && value.value === text)
        end();
      else
        rebase(absent(base.key));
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
    const [method, query, body] = save ? ['PUT', save.query, save.bytes] : ['DELETE', ''];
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
        : `${nothing} "${name}" ${version ? 'has changed since you loaded it' : 'exists already'}.`);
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
   * Lets the visitor choose between the value in the form and the stored one.
   * @param {Register} now
   */
  function offer(now) {
    offered = now.version;
    const text = textOf(now.bytes);
    describe(now.version === 0);
    if (now.version === 0)
      lifetime.rewind();
    news.querySelector('.saved')?.remove();
    conflict.replaceChildren(
      h('p', { class: 'problem' }, now.version === 0 ? 'The register was deleted, or has expired.'
        : `${base.version ? 'Somebody has changed it.' : 'This key is taken.'} It has version ${now.version} now.`),
      text !== null && now.version > 0 ? h('pre', {}, text.slice(0, maxShown)) : '',
      text !== null && text.length > maxShown ? h('p', { class: 'muted' }, `… and ${text.length - maxShown} more characters`) : '',
      h('div', { class: 'inline' },
        h('button', { type: 'button', onclick: () => restart(current.fact.last ?? now) },
          now.version ? 'Discard mine and take this one' : 'Discard my text'),
        h('button', { type: 'button', onclick: () => keepMine(now) }, 'Keep mine')));
  }

  function withdraw() {
    if (offered !== undefined)
      describe(false);
    offered = undefined;
    conflict.replaceChildren();
  }

  /**
   * Changes only the version that a save replaces. The fields stay as they are.
   * @param {Register} now
   */
  function keepMine(now) {
    rebase(now);
    lifetime.detach();
    // The form has the only copy of this value.
    saved = { key: saved.key };
    news.replaceChildren(`Your value is still here. Save it to ${now.version ? 'replace the stored one' : 'create the register again'}.`);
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

  rebase(register);
  if (register.version > 0)
    current.begin();
  return { element: form, end, focus: () => (register.version ? value : key).focus() };
}
