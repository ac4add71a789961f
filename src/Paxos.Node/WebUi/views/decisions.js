/** @import { App } from '../app.js' */
import { ApiError } from '../app.js';
import { h } from '../dom.js';
import { encodePath } from '../values.js';
import { listing } from './listing.js';

export const title = 'Decisions';

const maxShown = 200;

/**
 * Builds the part of the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends it.
 */
export function mount(root, app) {
  const name = h('input', { id: 'decision', required: true, autocomplete: 'off', spellcheck: 'false', class: 'mono' });
  const answer = h('div', { role: 'status', class: 'answer' });
  const list = listing(app, 'decisions', {
    Value: (/** @type {{ name: string, value: string }} */ { value }) => value.length > maxShown ? `${value.slice(0, maxShown)}…` : value,
  });

  async function look() {
    try {
      const response = await app.api(`/v1/decisions/${encodePath(name.value.trim())}`);
      answer.replaceChildren(h('p', {}, 'It is decided, and never changes:'), h('pre', {}, await response.text()));
    } catch (error) {
      if (error instanceof ApiError && error.status === 404)
        answer.replaceChildren(h('p', {}, 'Nothing is decided for this name yet. A decision can never be changed.'), proposal());
      else
        fail(error);
    }
  }

  function proposal() {
    const value = h('input', { id: 'proposal', required: true, autocomplete: 'off' });
    return h('form', { class: 'inline', onsubmit: (/** @type {Event} */ e) => {
      e.preventDefault();
      propose(value.value);
    } }, h('label', { for: 'proposal' }, 'Your proposal'), value, h('button', { class: 'primary' }, 'Propose'));
  }

  /** @param {string} value */
  async function propose(value) {
    try {
      const response = await app.api(`/v1/decisions/${encodePath(name.value.trim())}`, { method: 'POST', body: value });
      answer.replaceChildren(
        h('p', {}, response.headers.get('Paxos-Decided') === 'mine' ? 'Your value is decided:' : 'Another proposal was first. This value is decided:'),
        h('pre', {}, await response.text()));
      list.refresh();
    } catch (error) {
      fail(error);
    }
  }

  /** @param {unknown} error */
  function fail(error) {
    answer.replaceChildren(h('p', { class: 'problem' }, /** @type {Error} */ (error).message));
  }

  root.append(h('div', { class: 'stack' }, h('section', { class: 'panel narrow' },
    h('h2', {}, title),
    h('p', { class: 'muted' }, 'For each name, the nodes decide on one of the proposed values, forever.'),
    h('form', { class: 'inline', onsubmit: (/** @type {Event} */ e) => {
      e.preventDefault();
      look();
    } }, h('label', { for: 'decision' }, 'Name'), name, h('button', {}, 'Look')),
    answer), list.element));
  return list.end;
}
