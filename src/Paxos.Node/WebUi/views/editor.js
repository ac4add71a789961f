/** @import { ApiError, App } from '../app.js' */
/** @import { Change } from './registers.js' */
import { h } from '../dom.js';
import { editable, withEdits } from '../edits.js';
import { encodePath, textOf } from '../values.js';

/**
 * A register as the visitor has seen it.
 * @typedef {object} Seen
 * @property {string} key
 * @property {number} version 0: the register does not exist.
 * @property {ArrayBuffer} bytes
 * @property {string} ttl The remaining time to live. Empty: the register does not expire.
 * @property {string} session The session with which the register ends. Empty: none.
 */

/**
 * @param {string} key
 * @returns {Seen}
 */
const absent = (key) => ({ key, version: 0, bytes: new ArrayBuffer(0), ttl: '', session: '' });

/** @param {string} key */
const pathOf = (key) => `/v1/registers/${encodePath(key)}`;

/** @param {Response} response */
const versionOf = (response) => Number(response.headers.get('ETag')?.replaceAll(/\D/g, ''));

/**
 * Creates the form that writes and deletes a register. It writes only if the register still has the version that the visitor has seen, and
 * changes only what the visitor has changed.
 * @param {App} app
 */
export function editor(app) {
  let seen = absent('');
  let isWriting = false;

  /** Counts the clicks that open a register, so that a slow answer does not replace a later one. */
  let opened = 0;

  const heading = h('h2');
  const key = h('input', { id: 'key', required: true, autocomplete: 'off', spellcheck: 'false', class: 'mono' });
  const value = h('textarea', { id: 'value', rows: 8, spellcheck: 'false', class: 'mono' });
  const ttl = h('input', { id: 'ttl', autocomplete: 'off', spellcheck: 'false', placeholder: 'never' });
  const keepsSession = h('input', { type: 'checkbox', onchange: showEnd });
  const owner = h('p');
  const remove = h('button', { type: 'button', class: 'danger', onclick: () => act('DELETE') }, 'Delete');
  const news = h('div', { role: 'status' });
  const form = h('form', { class: 'panel editor', onsubmit: (/** @type {Event} */ e) => {
    e.preventDefault();
    act('PUT');
  } },
  heading,
  h('label', { for: 'key' }, 'Key'), key,
  h('label', { for: 'value' }, 'Value'), value,
  h('label', { for: 'ttl' }, 'Delete it after (seconds, or 5m, 1h)'), ttl,
  owner,
  news,
  h('div', { class: 'inline' }, h('button', { class: 'primary' }, 'Save'), remove, h('button', { type: 'button', onclick: () => form.hidden = true }, 'Close')));
  form.hidden = true;

  function showEnd() {
    ttl.placeholder = keepsSession.checked ? 'when its session ends' : 'never';
  }

  /** @param {Seen} register */
  function show(register) {
    seen = register;
    const text = textOf(seen.bytes);
    heading.textContent = seen.version ? `Version ${seen.version}` : 'New register';
    key.value = seen.key;
    key.readOnly = seen.version > 0;
    value.value = editable(text ?? '');
    value.disabled = text === null;
    remove.hidden = seen.version === 0;
    ttl.value = seen.ttl;
    keepsSession.checked = seen.session !== '';
    owner.replaceChildren(seen.session && h('label', {}, keepsSession, ` Delete it when session ${seen.session} ends`));
    showEnd();
    news.replaceChildren(text === null ? 'This value is not text, so the page cannot edit it. Saving keeps its bytes.' : '');
    form.hidden = false;
    (seen.version ? value : key).focus();
  }

  /**
   * @param {string} name
   * @returns {Promise<Seen>}
   */
  async function read(name) {
    try {
      const response = await app.api(pathOf(name));
      const [time, session] = ['Paxos-TTL', 'Paxos-Session'].map((header) => response.headers.get(header) ?? '');
      return { key: name, version: versionOf(response), bytes: await response.arrayBuffer(), ttl: time, session };
    } catch (error) {
      if (/** @type {ApiError} */ (error).status === 404)
        return absent(name);
      throw error;
    }
  }

  /** Returns the bytes of the value in the form. */
  function edited() {
    const text = textOf(seen.bytes);
    return text === null ? seen.bytes : /** @type {ArrayBuffer} */ (new TextEncoder().encode(withEdits(text, value.value)).buffer);
  }

  /** Returns the time to live to write. It has run down since the form was filled, so an unchanged one is read again. */
  async function wantedTtl() {
    const typed = ttl.value.trim();
    if (typed && typed === seen.ttl && seen.version > 0)
      return (await read(seen.key)).ttl || typed;
    return typed.toLowerCase() === 'never' ? '' : typed;
  }

  /** @param {'PUT' | 'DELETE'} method */
  async function act(method) {
    if (isWriting)
      return;
    const { version } = seen;
    const name = version ? seen.key : key.value.trim();
    // With the key, the page can repeat the request at another node, and it is applied once.
    const retryKey = `paxos-retry-${crypto.getRandomValues(new Uint32Array(4)).join('-')}`;
    const headers = { 'Idempotency-Key': retryKey, ...version ? { 'If-Match': `"${version}"` } : { 'If-None-Match': '*' } };
    isWriting = true;
    try {
      if (method === 'DELETE') {
        await app.api(pathOf(name), { method, headers });
        form.hidden = true;
        return;
      }
      const [bytes, time] = [edited(), await wantedTtl()];
      const session = keepsSession.checked ? seen.session : '';
      const query = String(new URLSearchParams(Object.entries({ ttl: time, session }).filter(([, given]) => given)));
      const response = await app.api(pathOf(name) + (query && `?${query}`), { method, headers, body: bytes });
      show({ key: name, version: versionOf(response), bytes, ttl: time, session });
      news.replaceChildren(`Saved as version ${seen.version}.`);
    } catch (error) {
      if (/** @type {ApiError} */ (error).status === 412)
        await offer(name, (now) => `Nothing was changed, because the register ${now.version ? `has version ${now.version} now` : 'was deleted or has expired'}.`);
      else
        fail(error);
    } finally {
      isWriting = false;
    }
  }

  /**
   * Somebody else was faster. Lets the visitor choose between the two values.
   * @param {string} name
   * @param {(now: Seen) => string} describe
   */
  async function offer(name, describe) {
    const before = seen;
    try {
      const now = await read(name);
      if (seen !== before)
        return;
      const text = textOf(now.bytes);
      news.replaceChildren(
        h('p', { class: 'problem' }, describe(now)),
        text !== null && now.version > 0 ? h('pre', {}, text.slice(0, 500)) : '',
        h('div', { class: 'inline' },
          h('button', { type: 'button', onclick: () => show(now) }, now.version ? 'Take the new value' : 'Start again'),
          h('button', { type: 'button', onclick: () => keepMine(now) }, 'Keep mine')));
    } catch (error) {
      fail(error);
    }
  }

  /** @param {Seen} now */
  function keepMine(now) {
    const typed = ttl.value;
    const keepsTtl = typed.trim() !== seen.ttl || now.version === 0;
    show({ ...now, bytes: edited() });
    if (keepsTtl)
      ttl.value = typed;
    news.replaceChildren('Your value is still here. Save it again to replace the new one.');
  }

  /** @param {unknown} error */
  function fail(error) {
    news.replaceChildren(h('p', { class: 'problem' }, /** @type {Error} */ (error).message));
  }

  return {
    element: form,

    /**
     * Reads the register, because the list does not follow its time to live.
     * @param {string} name
     * @throws {ApiError}
     */
    async open(name) {
      const click = ++opened;
      const register = await read(name);
      if (click === opened)
        show(register);
    },

    /** @param {string} prefix */
    create(prefix) {
      opened++;
      show(absent(prefix));
    },

    /**
     * Tells the visitor if the open register was changed by somebody else.
     * @param {Change} change
     */
    changed(change) {
      if (!form.hidden && !isWriting && seen.version > 0 && change.key === seen.key && change.version > seen.version)
        offer(seen.key, (now) => now.version ? `Somebody has changed it. It has version ${now.version} now.` : 'Somebody has deleted it, or it has expired.');
    },
  };
}
