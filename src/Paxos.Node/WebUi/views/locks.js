/** @import { App } from '../app.js' */
import { h } from '../dom.js';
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
  const lists = [
    listing(app, 'locks', columns, 'lock/'),
    listing(app, 'leases', columns, 'lease/'),
    listing(app, 'elections', { Value: (/** @type {Lease} */ lease) => lease.value, ...columns }, 'election/'),
  ];
  root.append(h('div', { class: 'stack' }, ...lists.map((list) => list.element)));
  return () => lists.forEach((list) => list.end());
}
