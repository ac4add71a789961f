/** @import { ApiError, App } from '../app.js' */
/** @import { Change, Register } from './registers.js' */
import { h } from '../dom.js';
import { encodePath, valueOf } from '../values.js';

/**
 * Creates the form that writes and deletes a register. It writes only if the register still has the version that the visitor has seen.
 * @param {App} app
 */
export function editor(app) {
  /** The version that the visitor has seen. 0: the register does not exist. */
  let version = 0;

  let isWriting = false;

  const heading = h('h2');
  const key = h('input', { id: 'key', required: true, autocomplete: 'off', spellcheck: 'false', class: 'mono' });
  const value = h('textarea', { id: 'value', rows: 8, spellcheck: 'false', class: 'mono' });
  const seconds = h('input', { id: 'ttl', type: 'number', min: '0.001', step: 'any', placeholder: 'never' });
  const save = h('button', { class: 'primary' }, 'Save');
  const remove = h('button', { type: 'button', class: 'danger', onclick: () => act('DELETE') }, 'Delete');
  const news = h('div', { role: 'status' });
  const form = h('form', { class: 'panel editor', onsubmit: (/** @type {Event} */ e) => {
    e.preventDefault();
    act('PUT');
  } },
  heading,
  h('label', { for: 'key' }, 'Key'), key,
  h('label', { for: 'value' }, 'Value'), value,
  h('label', { for: 'ttl' }, 'Delete it after this many seconds'), seconds,
  news,
  h('div', { class: 'inline' }, save, remove, h('button', { type: 'button', onclick: () => form.hidden = true }, 'Close')));
  form.hidden = true;

  /**
   * @param {string} name
   * @param {number} seen
   * @param {string | null} text Null: it cannot be edited.
   */
  function show(name, seen, text) {
    version = seen;
    heading.textContent = seen ? `Version ${seen}` : 'New register';
    key.value = name;
    key.readOnly = seen > 0;
    value.value = text ?? '';
    value.disabled = text === null;
    save.disabled = text === null;
    remove.hidden = seen === 0;
    seconds.value = '';
    news.replaceChildren(text === null ? 'This value is not text, so the page cannot edit it.' : '');
    form.hidden = false;
    (seen ? value : key).focus();
  }

  /** @param {'PUT' | 'DELETE'} method */
  async function act(method) {
    const path = `/v1/registers/${encodePath(key.value)}`;
    // With the key, the page can repeat the request at another node, and it is applied once.
    const headers = { 'Idempotency-Key': crypto.getRandomValues(new Uint32Array(4)).join('-'), ...version ? { 'If-Match': `"${version}"` } : { 'If-None-Match': '*' } };
    isWriting = true;
    try {
      if (method === 'DELETE') {
        await app.api(path, { method, headers });
        form.hidden = true;
        return;
      }
      const ttl = seconds.value ? `?ttl=${seconds.value}` : '';
      const response = await app.api(path + ttl, { method, headers, body: value.value });
      const written = Number(response.headers.get('ETag')?.replaceAll('"', ''));
      show(key.value, written, value.value);
      news.replaceChildren(`Saved as version ${written}.`);
    } catch (error) {
      const { status, message } = /** @type {ApiError} */ (error);
      if (status === 412 || (status === 404 && method === 'DELETE'))
        await explain();
      else
        news.replaceChildren(h('p', { class: 'problem' }, message));
    } finally {
      isWriting = false;
    }
  }

  // Somebody else was faster.
  async function explain() {
    const path = `/v1/registers/${encodePath(key.value)}`;
    const name = key.value;
    try {
      const now = await app.api(path);
      const bytes = new Uint8Array(await now.arrayBuffer());
      const current = Number(now.headers.get('ETag')?.replaceAll('"', ''));
      const { text } = valueOf(btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')));
      conflict(`Nothing was changed, because the register has version ${current} now.`, name, current, text);
    } catch (error) {
      if (/** @type {ApiError} */ (error).status === 404)
        conflict('Nothing was changed, because the register was deleted meanwhile.', name, 0, '');
      else
        news.replaceChildren(h('p', { class: 'problem' }, /** @type {Error} */ (error).message));
    }
  }

  /**
   * @param {string} what
   * @param {string} name
   * @param {number} current
   * @param {string | null} text
   */
  function conflict(what, name, current, text) {
    news.replaceChildren(
      h('p', { class: 'problem' }, what),
      text !== null && current > 0 ? h('pre', {}, text.slice(0, 500)) : '',
      h('div', { class: 'inline' },
        h('button', { type: 'button', onclick: () => show(name, current, text) }, current ? 'Take the new value' : 'Start again'),
        h('button', { type: 'button', onclick: () => {
          const mine = value.value;
          show(name, current, mine);
          news.replaceChildren('Your value is still here. Save it again to replace the new one.');
        } }, 'Keep mine')));
  }

  return {
    element: form,

    /** @param {Register} item */
    open: (item) => show(item.key, item.version, item.value.text),

    /** @param {string} prefix */
    create: (prefix) => show(prefix, 0, ''),

    /**
     * Tells the visitor if the open register was changed by somebody else.
     * @param {Change} change
     */
    changed(change) {
      if (!form.hidden && !isWriting && version > 0 && change.key === key.value && change.version > version) {
        conflict(change.value ? `Somebody has changed it. It has version ${change.version} now.` : 'Somebody has deleted it.',
          change.key, change.value ? change.version : 0, change.value ? change.value.text : '');
      }
    },
  };
}
