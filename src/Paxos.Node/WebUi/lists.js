/** @import { User } from './user.js' */
/** @import { Item } from './store.js' */
import { mayAll, stemOf } from './user.js';

/**
 * Returns the prefixes with which a user may read a list.
 * @param {User | undefined} user
 * @param {string | null} folder What permissions put before the list's names, such as `lock/`. Null: only admins may read the list.
 */
export function readablePrefixes(user, folder) {
  if (!user || (folder === null ? mayAll(user, 'admin', '') : mayAll(user, 'read', folder)))
    return [''];
  return folder === null ? [] : user.read.map(stemOf).filter((stem) => stem.startsWith(folder)).map((stem) => stem.slice(folder.length));
}

/**
 * Returns what has happened between two reads of one page. A key that has only moved to or from the next page is no change.
 * @param {{ items: Item[], next: string | null }} before
 * @param {{ items: Item[], next: string | null }} now
 * @returns {{ key: string, item?: Item }[]} item: undefined if the register is gone.
 */
export function changesBetween(before, now) {
  const [old, current] = [before, now].map((page) => new Map(page.items.map((item) => [item.key, item.version])));
  const covers = (/** @type {typeof now} */ page, /** @type {string} */ key) => page.next === null || !isAfter(key, page.next);
  return [
    ...before.items.filter(({ key }) => !current.has(key) && covers(now, key)).map(({ key }) => ({ key })),
    ...now.items.filter(({ key, version }) => old.get(key) !== version && covers(before, key)).map((item) => ({ key: item.key, item })),
  ];
}

/**
 * Compares keys by their UTF-8 bytes, as the nodes do. JavaScript compares UTF-16.
 * @param {string} one
 * @param {string} other
 */
function isAfter(one, other) {
  const [left, right] = [one, other].map((key) => new TextEncoder().encode(key));
  const at = left.findIndex((byte, i) => byte !== right[i]);
  return at >= 0 && left[at] > (right[at] ?? -1);
}
