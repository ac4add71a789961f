/** The token stays in this tab until the tab is closed. Returns null if there is none. */
export const readToken = () => sessionStorage.getItem('token');

/** @param {string | null} token Null: the token is forgotten. */
export const storeToken = (token) => token === null ? sessionStorage.removeItem('token') : sessionStorage.setItem('token', token);

/**
 * Returns the header `Authorization` for a token. If a header cannot carry the token, it carries none, and the node refuses it like any
 * other wrong token. Otherwise the request would fail in the browser, as if the node were away.
 * @param {string} token
 */
export function authorizationOf(token) {
  return /^[ -~]{1,4096}$/.test(token) ? `Bearer ${token}` : 'Bearer';
}
