/** @import { ApiError, App } from './app.js' */
import { may, mayAll } from './user.js';
import { base64Of, bytesOf, encodePath } from './values.js';

/**
 * A register as a node has reported it.
 * @typedef {object} Register
 * @property {string} key
 * @property {number} version 0: the register does not exist.
 * @property {Uint8Array<ArrayBuffer>} bytes
 * @property {number} [expiresAt] In the time of `Date.now()`.
 * @property {number} [session] The session with which the register ends.
 */

/** @typedef {{ key: string, version: number, value: string, ttl?: number, session?: number }} Item A register in a page of the HTTP API. */

/**
 * @param {string} key
 * @returns {Register}
 */
export const absent = (key) => ({ key, version: 0, bytes: new Uint8Array() });

/**
 * Reads a page of a list.
 * @param {App} app
 * @param {string} kind The last segment of the list's path.
 * @param {{ prefix?: string, after?: string, limit: number }} range
 * @param {AbortSignal} [signal]
 * @returns {Promise<{ items: any[], next: string | null }>}
 */
export async function readPage(app, kind, { prefix, after, limit }, signal) {
  const query = new URLSearchParams({ ...prefix && { prefix }, ...after && { after }, limit: String(limit) });
  return (await app.api(`/v1/${kind}?${query}`, { signal })).json();
}

/**
 * Reads a page of the names that have a prefix and that the visitor may read. A permission for one name allows no list with that name as its
 * prefix, so the page then consists of that name and its folder.
 * @param {App} app
 * @param {string} kind
 * @param {string} folder What permissions put before the list's names.
 * @param {{ prefix: string, after?: string, limit: number }} range
 * @param {AbortSignal} [signal]
 */
export async function readPermitted(app, kind, folder, range, signal) {
  const { prefix, after } = range;
  if (mayAll(app.user, 'read', folder + prefix) || !may(app.user, 'read', folder + prefix))
    return readPage(app, kind, range, signal);
  const [named, page] = await Promise.all([
    after ? [] : readName(app, kind, prefix, signal),
    readPage(app, kind, { ...range, prefix: `${prefix}/` }, signal),
  ]);
  return { ...page, items: [...named, ...page.items] };
}

/**
 * Returns the item that a list has for one name, if any. This needs only the permission for that name.
 * @param {App} app
 * @param {string} kind
 * @param {string} name
 * @param {AbortSignal} [signal]
 * @returns {Promise<any[]>}
 */
async function readName(app, kind, name, signal) {
  if (kind !== 'registers' && kind !== 'decisions')
    return (await (await app.api(`/v1/${kind}?${new URLSearchParams({ name })}`, { signal })).json()).items;
  try {
    const response = await app.api(`/v1/${kind}/${encodePath(name)}`, { signal });
    if (kind === 'decisions')
      return [{ name, value: await response.text() }];
    const [ttl, session] = ['Paxos-TTL', 'Paxos-Session'].map((header) => response.headers.get(header))
      .map((text) => text === null ? undefined : Number(text));
    return [{ key: name, version: versionOf(response), value: base64Of(new Uint8Array(await response.arrayBuffer())), ttl, session }];
  } catch (error) {
    // 410: the decision is retired.
    if ([404, 410].includes(/** @type {ApiError} */ (error).status))
      return [];
    throw error;
  }
}

/** @param {Response} response */
export const versionOf = (response) => Number(response.headers.get('ETag')?.replaceAll(/\D/g, ''));

/**
 * Reads a register. If the visitor may, it is read as the first one of its prefix, because the browser logs each 404 as an error.
 * @param {App} app
 * @param {string} key
 * @param {AbortSignal} [signal]
 * @returns {Promise<Register>}
 */
export async function readRegister(app, key, signal) {
  /** @type {(Item | undefined)[]} */
  const [item] = mayAll(app.user, 'read', key) ? (await readPage(app, 'registers', { prefix: key, limit: 1 }, signal)).items
    : await readName(app, 'registers', key, signal);
  if (item?.key !== key)
    return absent(key);
  const expiresAt = item.ttl === undefined ? undefined : Date.now() + item.ttl * 1000;
  return { key, version: item.version, bytes: bytesOf(item.value), expiresAt, session: item.session };
}

/**
 * Returns true if a register is what a write with these bytes and this query makes of it.
 * @param {Register} register
 * @param {{ bytes: Uint8Array, query: string }} write
 */
export function isResultOf({ version, bytes: stored, expiresAt, session }, { bytes, query }) {
  const sent = new URLSearchParams(query);
  return version > 0 && areEqual(stored, bytes)
    && sent.has('ttl') === (expiresAt !== undefined) && sent.get('session') === (session?.toString() ?? null);
}

/**
 * @param {Uint8Array} one
 * @param {Uint8Array} other
 */
export const areEqual = (one, other) => one.length === other.length && one.every((byte, i) => byte === other[i]);

/**
 * Returns the time to live that keeps a deadline. It is at least a second, because a node refuses 0.
 * @param {number} expiresAt
 * @param {number} now
 */
export const remainingMs = (expiresAt, now) => Math.max(1000, expiresAt - now);

/** Returns the header with which a change is applied once, even if the page repeats it at another node. */
export const once = () => ({ 'Idempotency-Key': `paxos-retry-${crypto.getRandomValues(new Uint32Array(4)).join('-')}` });

/**
 * Returns true if a change that has failed may have happened.
 * @param {unknown} error
 */
export const mayHaveHappened = (error) => /** @type {ApiError} */ (error).outcome === 'unknown';

/**
 * Says why a change has failed.
 * @param {unknown} error
 * @param {string} nothing The sentence for a change that certainly has not happened, such as "Not saved."
 */
export function failureOf(error, nothing) {
  const { message, status } = /** @type {ApiError} */ (error);
  if (!mayHaveHappened(error))
    return `${nothing} ${message}`;
  // The message for a broken connection says so itself.
  return status === 0 ? message : `The outcome is unknown. ${message}`;
}
