// The token stays in this tab until the tab is closed. A duplicated tab has a copy of it, with the same id.

/** The number of ended sign-ins that are remembered, so that a suspended tab still finds its id. */
const maxEnded = 200;

/** @returns {string[]} */
const endedIds = () => localStorage.getItem('ended-tokens')?.split(' ') ?? [];

/** Returns true if the visitor has signed out in another tab that had this tab's token. */
export const hasEndedElsewhere = () => endedIds().includes(sessionStorage.getItem('token-id') ?? 'none');

/** Returns null if there is no token. */
export const readToken = () => hasEndedElsewhere() ? null : sessionStorage.getItem('token');

/** @param {string | null} token Null: the token is forgotten. */
export function storeToken(token) {
  if (token === null) {
    sessionStorage.removeItem('token');
    sessionStorage.removeItem('token-id');
  } else if (token !== readToken() || sessionStorage.getItem('token-id') === null) {
    sessionStorage.setItem('token', token);
    sessionStorage.setItem('token-id', crypto.getRandomValues(new Uint32Array(2)).join('-'));
  }
}

/** Forgets the token in this tab and in its copies. They get the event `storage`. */
export function endToken() {
  const id = sessionStorage.getItem('token-id');
  storeToken(null);
  if (id !== null)
    localStorage.setItem('ended-tokens', [...endedIds(), id].slice(-maxEnded).join(' '));
}

/**
 * Returns the header `Authorization` for a token. If a header cannot carry the token, it carries none, and the node refuses it like any
 * other wrong token. Otherwise the request would fail in the browser, as if the node were away.
 * @param {string} token
 */
export function authorizationOf(token) {
  return /^[ -~]{1,4096}$/.test(token) ? `Bearer ${token}` : 'Bearer';
}
