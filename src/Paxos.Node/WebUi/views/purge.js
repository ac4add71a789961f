/** @import { App } from '../app.js' */
import { h } from '../dom.js';
import { protect } from '../drafts.js';
import { avoidPointer } from '../gestures.js';
import { failureOf, once, readPage } from '../store.js';

/** The largest page that a node sends. */
const limit = 1000;

/** @param {number} count */
const registers = (count) => `${count.toLocaleString('en')} ${count === 1 ? 'register' : 'registers'}`;

/**
 * Counts the registers with a prefix, asks the visitor, and then deletes them.
 * @param {App} app
 * @param {string} prefix
 * @param {() => void} done
 * @param {AbortSignal} unmounted Closes the dialog. A running deletion still reports its outcome.
 */
export function confirmPurge(app, prefix, done, unmounted) {
  const counting = new AbortController();
  const outcome = h('p', { role: 'status' }, 'Counting the registers…');
  const progress = h('progress', { 'aria-label': 'Please wait' });
  const confirm = h('button', { class: 'danger', disabled: true }, 'Delete them');
  const close = h('button', { autofocus: true, onclick: () => dialog.close() }, 'Cancel');
  const dialog = h('dialog', { 'aria-labelledby': 'purge', onclose: () => {
    counting.abort();
    if (!dialog.open)
      dialog.remove();
  } },
  h('div', { class: 'stack' },
    h('h2', { id: 'purge', class: 'path' }, 'Delete all keys that begin with "', h('code', { class: 'exact' }, prefix), '"'),
    outcome, progress,
    h('div', { class: 'inline' }, confirm, close)));

  async function count() {
    let total = 0;
    for (let after = /** @type {string | null} */ (''); after !== null;) {
      const page = await readPage(app, 'registers', { prefix, after, limit }, counting.signal);
      [total, after] = [total + page.items.length, page.next];
      outcome.textContent = `Counting: ${registers(total)} so far…`;
    }
    confirm.disabled = total === 0;
    confirm.onclick = () => purge(total);
    return total === 0 ? 'There is nothing to delete.'
      : `This deletes ${registers(total)}, and any that get this prefix meanwhile. It cannot be undone.`;
  }

  /** @param {number} total */
  async function purge(total) {
    confirm.remove();
    close.focus();
    close.textContent = 'Close';
    outcome.textContent = `Deleting ${registers(total)}…`;
    const release = protect(() => unmounted.aborted ? undefined : `The deletion of ${registers(total)} has no answer yet.`);
    const request = app.api(`/v1/registers?${new URLSearchParams({ prefix })}`, { method: 'DELETE', headers: once() });
    await report(request.then(async (response) => `Deleted registers: ${(await response.json()).deleted}`));
    release();
    // The visitor must see the outcome, even after closing the dialog.
    open();
    done();
  }

  /** @param {Promise<string>} work */
  async function report(work) {
    progress.hidden = false;
    outcome.textContent = await work.catch((error) => {
      outcome.className = 'problem';
      return confirm.isConnected ? `Nothing was deleted. ${error.message}` : failureOf(error, 'Nothing was deleted.');
    });
    progress.hidden = true;
  }

  function open() {
    if (dialog.open)
      return;
    document.body.append(dialog);
    dialog.showModal();
  }

  unmounted.addEventListener('abort', () => dialog.close());
  open();
  avoidPointer(confirm);
  report(count());
}
