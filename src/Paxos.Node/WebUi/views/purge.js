/** @import { App } from '../app.js' */
import { h } from '../dom.js';

/**
 * Asks the visitor, and then deletes all registers with a prefix.
 * @param {App} app
 * @param {string} prefix
 * @param {() => void} done
 */
export function confirmPurge(app, prefix, done) {
  const outcome = h('p', { role: 'status' }, 'This includes the registers on other pages, and cannot be undone.');
  const confirm = h('button', { class: 'danger', onclick: purge }, 'Delete them');
  const close = h('button', { autofocus: true, onclick: () => dialog.close() }, 'Cancel');
  const dialog = h('dialog', { 'aria-labelledby': 'purge', onclose: () => dialog.remove() },
    h('div', { class: 'stack' },
      h('h2', { id: 'purge', class: 'path' }, 'Delete all keys that begin with ', h('code', {}, prefix)),
      outcome,
      h('div', { class: 'inline' }, confirm, close)));

  async function purge() {
    confirm.remove();
    close.textContent = 'Close';
    try {
      const { deleted } = await (await app.api(`/v1/registers?${new URLSearchParams({ prefix })}`, { method: 'DELETE' })).json();
      outcome.textContent = `Deleted registers: ${deleted}`;
    } catch (error) {
      outcome.className = 'problem';
      outcome.textContent = /** @type {Error} */ (error).message;
    }
    done();
  }

  document.body.append(dialog);
  dialog.showModal();
}
