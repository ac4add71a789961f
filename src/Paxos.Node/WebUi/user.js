/** @typedef {'read' | 'write' | 'admin'} Access */

/**
 * The visitor, in a cluster that has users. For each access, it has the permissions that allow it and that no other one covers, in order.
 * `''` covers all keys, `shop*` and `shop/` are prefixes, and `shop` covers the key `shop` and the prefix `shop/`.
 * @typedef {{ name: string } & Record<Access, string[]>} User
 */

/**
 * Returns the user in an answer of `/v1/caller`. Undefined: the cluster has no users.
 * @param {{ user?: User | null }} caller
 * @returns {User | undefined}
 */
export function userOf({ user }) {
  if (!user)
    return undefined;
  const { name, read, write, admin } = user;
  return { name, read: widest([...read, ...write, ...admin]), write: widest([...write, ...admin]), admin: widest(admin) };
}

/**
 * Returns true if the nodes allow the access to one key or name.
 * @param {User | undefined} user Undefined: the cluster has no users.
 * @param {Access} access
 * @param {string} name A key, or the name of a lock after `lock/`.
 */
export const may = (user, access, name) => !user || user[access].some((permission) => covers(permission, name, false));

/**
 * Returns true if the nodes allow the access to all keys or names with a prefix.
 * @param {User | undefined} user
 * @param {Access} access
 * @param {string} prefix
 */
export const mayAll = (user, access, prefix) => !user || user[access].some((permission) => covers(permission, prefix, true));

/**
 * Returns the user's rights, the strongest first. Each lists only the permissions that no stronger right covers.
 * @param {User} user
 */
export function rightsOf({ read, write, admin }) {
  const beyond = (/** @type {string[]} */ own, /** @type {string[]} */ stronger) => own.filter((permission) => !stronger.includes(permission));
  return [
    { verb: 'Administers', permissions: admin },
    { verb: 'May read and write', permissions: beyond(write, admin) },
    { verb: 'May read', permissions: beyond(read, write) },
  ].filter(({ permissions }) => permissions.length > 0);
}

/**
 * Returns true if a permission covers a name and the folder of that name.
 * @param {string} permission
 */
export const isName = (permission) => !/(^|[/*])$/.test(permission);

/**
 * Returns the text with which all keys of a permission begin.
 * @param {string} permission
 */
export const stemOf = (permission) => permission.replace(/\*$/, '');

/**
 * The same rule as in the node's class Permission.
 * @param {string} permission
 * @param {string} name
 * @param {boolean} isPrefix
 */
function covers(permission, name, isPrefix) {
  return isName(permission) ? (name === permission && !isPrefix) || name.startsWith(`${permission}/`) : name.startsWith(stemOf(permission));
}

/** @param {string[]} permissions */
function widest(permissions) {
  const all = [...new Set(permissions)].sort();
  return all.filter((one) => !all.some((other) => other !== one && covers(other, stemOf(one), !isName(one))));
}
