/**
 * The visitor, in a cluster that has users.
 * @typedef {object} User
 * @property {string} name
 * @property {string[]} prefixes The prefixes that the user may list, in order. `['']`: all keys.
 * @property {{ verb: string, prefixes: string[] }[]} rights The strongest first. Each lists only what no stronger one covers.
 * @property {string[]} admin The permissions to administer, as the node has sent them.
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
  const { name, read, write, admin } = user;
  const rights = [
    { verb: 'Administers', prefixes: prefixesOf(admin) },
    { verb: 'May read and write', prefixes: prefixesOf(write, admin) },
    { verb: 'May read', prefixes: prefixesOf(read, [...write, ...admin]) },
  ].filter(({ prefixes }) => prefixes.length > 0);
  return { name, prefixes: prefixesOf([...read, ...write, ...admin]), rights, admin, isAdmin: admin.includes('') };
}

/**
 * @param {User | undefined} user Undefined: the cluster has no users.
 * @param {string} name A key, or the name of a lock after `lock/`.
 */
export function mayAdminister(user, name) {
  return !user || user.admin.some((permission) => permission === name || name.startsWith(prefixOf(permission)));
}

/**
 * Returns the prefixes that no other one covers, in order.
 * @param {string[]} permissions
 * @param {string[]} [stronger]
 */
function prefixesOf(permissions, stronger = []) {
  const all = [...new Set(permissions.map(prefixOf))].sort();
  return all.filter((prefix) => ![...all.filter((other) => other !== prefix), ...stronger.map(prefixOf)]
    .some((other) => prefix.startsWith(other)));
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
