// The address may name keys, and a page cannot delete the tab's history. So each entry carries the id of the sign-in that made it.

/** False until the page knows its visitor. An address that was pasted before the sign-in belongs to the user who signs in. */
let isClaiming = false;

const signInId = () => sessionStorage.getItem('sign-in') ?? renewId();

function renewId() {
  // Without TLS, the browser does not offer crypto.randomUUID.
  const id = crypto.getRandomValues(new Uint32Array(2)).join('-');
  sessionStorage.setItem('sign-in', id);
  return id;
}

/**
 * Changes the address without an event.
 * @param {string} address
 * @param {'replaceState' | 'pushState'} [how]
 */
export function setAddress(address, how = 'replaceState') {
  history[how]({ signIn: signInId() }, '', address);
}

/** Returns true if another sign-in has made the current entry. */
export const isOfOtherSignIn = () => (history.state?.signIn ?? signInId()) !== signInId();

/** Keeps only the view of an entry that another sign-in has made, and claims a new entry. */
export function checkAddress() {
  if (isOfOtherSignIn())
    setAddress(location.pathname + location.hash.split(/[/?]/)[0]);
  else if (isClaiming)
    setAddress(location.href);
}

/** From now on, new entries belong to the current sign-in. */
export function claimAddresses() {
  isClaiming = true;
  checkAddress();
}

/**
 * Begins another sign-in, unless the tab's last one was of this user.
 * @param {string} name Empty: nobody is signed in.
 */
export function signInAs(name) {
  if ((sessionStorage.getItem('user') ?? name) !== name)
    renewId();
  sessionStorage.setItem('user', name);
  checkAddress();
}
