import { setAddress } from '../address.js';

/** Returns the query in the hash. It holds a list's prefix and page, so that a reload keeps them. */
export const place = () => new URLSearchParams(location.hash.replace(/^[^?]*/, ''));

/**
 * Changes parameters of that query, without an entry in the history.
 * @param {Record<string, string[]>} parameters
 */
export function keepPlace(parameters) {
  const query = place();
  for (const [name, values] of Object.entries(parameters)) {
    query.delete(name);
    values.forEach((value) => query.append(name, value));
  }
  const part = location.hash.split(/[/?]/)[1] ?? '';
  setAddress(`#data/${part}${query.size > 0 ? `?${query}` : ''}`);
}
