/**
 * The visitor, in a cluster that has users.
 * @typedef {object} User
 * @property {string} name
 * @property {string[]} prefixes The prefixes that the user may list, in order. `['']`: all keys.
 * @property {boolean} isAdmin The user administers the whole cluster.
 */

/**
 * Returns the user in an answer of `/v1/caller`. Undefined: the cluster has no users.
 * @param {{ user?: { name: string, read: string[], write: string[], admin: string[] } | null }} caller
 * @returns {User | undefined}
 */
export function userOf({ user }) {
  if (!user)
    return undefined;
  const all = [...new Set([...user.read, ...user.write, ...user.admin].map(prefixOf))].sort();
  const prefixes = all.filter((prefix) => !all.some((other) => other !== prefix && prefix.startsWith(other)));
  return { name: user.name, prefixes, isAdmin: user.admin.includes('') };
}

/**
 * `shop*` is the prefix `shop`, and `shop` is the folder `shop/`.
 * @param {string} permission
 */
function prefixOf(permission) {
  if (permission.endsWith('*'))
    return permission.slice(0, -1);
  return permission === '' || permission.endsWith('/') ? permission : `${permission}/`;
}
