import { h } from './dom.js';

/**
 * Shows the login. The token is kept until the tab is closed.
 * @param {string} refusal Why the last token was refused, or an empty text.
 * @returns {Promise<void>}
 */
export function askForToken(refusal) {
  return new Promise((resolve) => {
    const token = h('input', { id: 'token', type: 'password', autocomplete: 'current-password', required: true, autofocus: true });
    // If the visitor closes the dialog without a token, the next refusal opens it again.
    const onclose = () => {
      dialog.remove();
      resolve();
    };
    const dialog = h('dialog', { 'aria-labelledby': 'login-title', onclose },
      h('form', {
        onsubmit: (/** @type {Event} */ e) => {
          e.preventDefault();
          sessionStorage.setItem('token', token.value.trim());
          dialog.close();
        },
      },
      h('h2', { id: 'login-title' }, 'Log in'),
      h('p', {}, 'This cluster serves only its users. Enter the token that “paxos users add” has printed.'),
      refusal && h('p', { class: 'problem', role: 'alert' }, refusal),
      h('label', { for: 'token' }, 'Token'),
      token,
      h('button', { class: 'primary' }, 'Log in')));
    document.body.append(dialog);
    dialog.showModal();
  });
}
