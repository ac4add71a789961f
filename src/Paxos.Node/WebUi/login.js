/** @import { App } from './app.js' */
/** @import { User } from './user.js' */
import { signInAs } from './address.js';
import { linksTo } from './connection.js';
import { h, update } from './dom.js';
import { discardDrafts, hasDrafts, mayLeave } from './drafts.js';
import { poll } from './knowledge.js';
import { endToken, hasEndedElsewhere, readToken, storeToken } from './token.js';
import { isName, rightsOf, stemOf, userOf } from './user.js';

/** An admin may change the user's permissions at any time. */
const intervalMs = 5000;

const wrongToken = 'The token is wrong, or its user was removed.';

/**
 * Knows who the visitor is, and signs in and out. A page belongs to one user: if the user changes, it is loaded anew. So no row, no draft
 * and no waiting request of one user reaches the next one.
 */
export class Login {
  /** Undefined: the cluster has no users, or no node has named the user yet. @type {User | undefined} */
  user;

  /** @type {Promise<boolean> | undefined} */
  #renewal;

  /** Pending from a sign-out until the same user has signed in again. @type {Promise<unknown> | undefined} */
  #absence;

  #account = h('span');
  #signOut = h('button', { class: 'link', hidden: true, onclick: () => this.#changeUser(null) }, 'Sign out');

  /** @param {App} app */
  constructor(app) {
    this.app = app;
  }

  /** Asks who the visitor is, and keeps the answer current. Returns after the first attempt. */
  async begin() {
    document.getElementById('account')?.append(this.#account, this.#signOut);
    this.#signOut.hidden = readToken() === null;
    for (const event of ['storage', 'pageshow'])
      addEventListener(event, () => this.#followSignOut());
    await this.#follow();
  }

  /** Holds a request back after a sign-out. Without the token, it could otherwise run as the user of the browser's certificate. */
  async whileSignedIn() {
    this.#followSignOut();
    await this.#absence;
  }

  /**
   * A node has refused the visitor. Asks for a token if that is needed.
   * @returns {Promise<boolean>} False: the cluster accepts the visitor, or cannot say, so the request must not be repeated.
   */
  renew() {
    return this.#renewal ??= this.#renew().catch(() => false).finally(() => this.#renewal = undefined);
  }

  /** Ends this page if the visitor has signed out in a copy of the tab. Unsaved text waits, hidden, for the same user. */
  #followSignOut() {
    if (!hasEndedElsewhere())
      return;
    storeToken(null);
    if (hasDrafts()) {
      const note = 'You have signed out in another tab. Sign in again to keep the unsaved text.';
      this.#absence = this.#renewal ??= this.#askForToken(note).then(() => true).finally(() => this.#renewal = undefined);
    } else if (this.user) {
      this.#changeUser(null);
    } else {
      signInAs('');
    }
  }

  async #follow() {
    try {
      if (!document.hidden || !this.user) {
        const user = userOf(await (await this.app.api('/v1/caller')).json());
        if (!await this.#accept(user, readToken()) || !user)
          return;
      }
    } catch {
      // The connection line says that no node answers.
    }
    setTimeout(() => this.#follow(), intervalMs);
  }

  async #renew() {
    const token = readToken();
    // A node that was removed does not know the newest users.
    if (await this.#identify(token))
      return false;
    // The refused token stays until another user is accepted. Otherwise requests would be sent as the user of a certificate.
    const byCertificate = token !== null && await this.#identify(null).catch(() => undefined);
    if (!byCertificate || !await this.#accept(byCertificate.user, null))
      await this.#askForToken(token === null ? '' : wrongToken);
    return true;
  }

  /**
   * Returns undefined if the cluster refuses the token.
   * @param {string | null} token Null: only a client certificate can name the user.
   */
  async #identify(token) {
    try {
      return { user: userOf(await (await this.app.api('/v1/caller', { token })).json()) };
    } catch (error) {
      if (/** @type {{ status?: number }} */ (error).status === 401)
        return undefined;
      throw error;
    }
  }

  /**
   * Continues as this user. Returns false if it is another user, and the visitor keeps unsaved text instead.
   * @param {User | undefined} user
   * @param {string | null} token
   */
  async #accept(user, token) {
    if (this.user && this.user.name !== user?.name)
      return this.#changeUser(token);
    storeToken(token);
    if (!this.user)
      signInAs(user?.name ?? '');
    this.user = user;
    this.#signOut.hidden = token === null || !user;
    update(this.#account, h('span', {}, ...user ? describe(user, token !== null) : []));
    return true;
  }

  /**
   * Returns only if the visitor keeps unsaved text, so that no waiting request is sent with the next user's token.
   * @param {string | null} token
   * @returns {Promise<false>}
   */
  async #changeUser(token) {
    if (!mayLeave())
      return false;
    discardDrafts();
    document.body.replaceChildren();
    signInAs('');
    endToken();
    /** @type {Promise<false>} */
    const never = new Promise(() => {});
    this.#absence = this.#renewal = never;
    poll(() => this.#reload(token));
    return never;
  }

  /**
   * Reloads the page if its node answers. Otherwise the browser would replace the page with its own error.
   * @param {string | null} token
   */
  async #reload(token) {
    try {
      await this.app.ask(location.origin, '/health/live', { token: null }, intervalMs);
    } catch {
      update(document.body, h('body', {}, h('main', {}, h('p', { role: 'status' },
        token === null && 'You are signed out. ', `${location.host} does not answer, and this page waits for it.`,
        ...linksTo(this.app.nodes.others)))));
      return;
    }
    storeToken(token);
    location.reload();
    await new Promise(() => {});
  }

  /**
   * Shows the sign-in, and hides the page until a token is accepted. The same user finds unsaved text again.
   * @param {string} refusal
   */
  async #askForToken(refusal) {
    const token = h('input', { id: 'token', type: 'password', autocomplete: 'current-password', required: true, autofocus: true });
    const problem = h('p', { class: 'problem', role: 'alert', hidden: !refusal }, refusal);
    const button = h('button', { class: 'primary' }, 'Sign in');
    const form = h('form', { onsubmit: (/** @type {Event} */ event) => event.preventDefault() },
      h('h2', { id: 'login-title' }, 'Sign in'),
      h('p', {}, 'This cluster serves only its users. Enter the token that “paxos users add” has printed.'),
      problem,
      h('label', { for: 'token' }, 'Token'),
      token,
      button);
    // Escape closes a dialog, but there is nothing else to see.
    const dialog = h('dialog', { id: 'login', 'aria-labelledby': 'login-title', onclose: () => dialog.showModal() }, form);
    document.body.append(dialog);
    dialog.showModal();
    for (;;) {
      await new Promise((resolve) => form.addEventListener('submit', resolve, { once: true }));
      button.disabled = problem.hidden = true;
      const failure = await this.#signIn(token.value.trim());
      if (failure === undefined)
        break;
      problem.textContent = failure;
      button.disabled = problem.hidden = false;
      token.select();
    }
    dialog.remove();
  }

  /**
   * Returns why the visitor is not signed in, or undefined.
   * @param {string} token
   */
  async #signIn(token) {
    try {
      const caller = await this.#identify(token);
      if (!caller)
        return wrongToken;
      return await this.#accept(caller.user, token) ? undefined : `Sign in as ${this.user?.name} to keep the unsaved text.`;
    } catch (error) {
      return `The token could not be checked. ${/** @type {Error} */ (error).message}`;
    }
  }
}

/**
 * @param {User} user
 * @param {boolean} hasToken
 */
function describe(user, hasToken) {
  const rights = rightsOf(user);
  const keysOf = (/** @type {string[]} */ permissions) => permissions.includes('') ? ['all keys'] : permissions
    .flatMap((permission) => isName(permission) ? [permission, `${permission}/…`] : `${stemOf(permission)}…`)
    .flatMap((keys, i) => [i > 0 && ', ', h('code', {}, keys)]);
  const sentences = rights.flatMap(({ verb, permissions }, i) =>
    [i > 0 ? '; ' : '. ', i > 0 ? verb.toLowerCase() : verb, ' ', ...keysOf(permissions)]);
  return ['Signed in as ', h('b', {}, user.name), !hasToken && ' by the browser’s certificate',
    ...rights.length > 0 ? sentences : ['. Has no permissions']];
}
