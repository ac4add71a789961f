/** @import { App } from '../app.js' */
import { h } from '../dom.js';
import { failureOf } from '../store.js';
import { may } from '../user.js';
import { listing } from './listing.js';

export const title = 'Locks';

/** @typedef {{ name: string, holder: string | null, token: number, value: string, waiting: number, waiters: string[] }} Lease */

/** @type {Record<string, (lease: Lease) => string>} */
const columns = {
  Holder: (lease) => lease.holder ?? 'nobody',
  Token: (lease) => lease.holder === null ? '' : String(lease.token),
  Waiting: (lease) => lease.waiting === 0 ? 'nobody' : `${lease.waiting}: ${lease.waiters.join(', ')}`,
};

/**
 * Builds the part of the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends it.
 */
export function mount(root, app) {
  const news = h('p', { role: 'status' });

  /** @param {string} kind */
  const action = (kind) => (/** @type {Lease} */ { name, holder, token }) =>
    holder === null || !may(app.user, 'admin', `${kind}/${name}`) ? '' : h('button', {
      class: 'danger', 'aria-label': `End ${kind} ${name}`,
      'data-kind': kind, 'data-lease': name, 'data-token': token, 'data-holder': holder,
    }, 'End');

  const value = (/** @type {Lease} */ lease) => lease.value;
  const lists = [
    listing(app, 'locks', { ...columns, Action: action('lock') }, 'lock/'),
    listing(app, 'leases', columns, 'lease/'),
    listing(app, 'elections', { Value: value, ...columns, Action: action('election') }, 'election/'),
  ];

  /** @param {DOMStringMap} row The token is that of the holder whom the visitor has seen, so a later holder stays. */
  async function end({ kind, lease, token = '', holder }) {
    if (kind === undefined || lease === undefined || !confirm(`Take the ${kind} "${lease}" from ${holder}, who has the token ${token}?`))
      return;
    news.textContent = `Ending token ${token} of "${lease}"…`;
    try {
      const response = await app.api(`/v1/holders?${new URLSearchParams({ [kind]: lease, token })}`, { method: 'DELETE' });
      const seconds = Math.ceil((await response.json()).freeIn);
      news.textContent = `Token ${token} of "${lease}" has ended. The next holder follows after its release, or within ${seconds} s.`;
    } catch (error) {
      news.textContent = `Token ${token} of "${lease}": ${failureOf(error, 'Your request had no effect.')}`;
    }
    news.scrollIntoView({ block: 'nearest' });
    lists.forEach((list) => list.refresh());
  }

  const onclick = (/** @type {Event} */ e) => end(/** @type {HTMLElement} */ (e.target).dataset);
  root.append(news, h('div', { class: 'stack', onclick }, ...lists.map((list) => list.element)));
  return () => lists.forEach((list) => list.end());
}
