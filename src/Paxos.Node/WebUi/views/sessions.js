/** @import { App } from '../app.js' */
import { h } from '../dom.js';
import { failureOf, once } from '../store.js';
import { listing } from './listing.js';

export const title = 'Sessions';

/** @typedef {{ id: number, user: string, timeout: number, keys: string[], moreKeys: boolean }} Session */

/**
 * Builds the part of the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends it.
 */
export function mount(root, app) {
  const news = h('p', { role: 'status' });

  /** @type {Record<string, (session: Session) => string | Node>} */
  const columns = {
    User: (session) => session.user,
    Timeout: (session) => `${session.timeout} s`,
    Keys: (session) => session.keys.join(', ') + (session.moreKeys ? ' and more' : ''),
    Action: ({ id }) => h('button', { class: 'danger', 'aria-label': `End session ${id}`, 'data-session': id }, 'End'),
  };
  const list = listing(app, 'sessions', columns, null);
  list.element.addEventListener('click', (e) => end(/** @type {HTMLElement} */ (e.target).dataset.session));

  /** @param {string | undefined} id */
  async function end(id) {
    if (id === undefined || !confirm(`End session ${id}, and delete its keys?`))
      return;
    news.textContent = `Ending session ${id}…`;
    try {
      const { deleted } = await (await app.api(`/v1/sessions/${id}`, { method: 'DELETE', headers: once() })).json();
      news.textContent = `Session ${id} has ended. Deleted keys: ${deleted}.`;
    } catch (error) {
      news.textContent = `Session ${id}: ${failureOf(error, 'Your request had no effect.')}`;
    }
    list.refresh();
  }

  root.append(news, list.element);
  return list.end;
}
