/** @import { App } from '../app.js' */
import { ApiError } from '../app.js';
import { h } from '../dom.js';
import { protect } from '../drafts.js';
import { failureOf } from '../store.js';
import { may } from '../user.js';
import { encodePath } from '../values.js';
import { exactText } from './exact.js';
import { listing } from './listing.js';

export const title = 'Decisions';

const maxShown = 200;

/** @param {string} name */
const pathOf = (name) => `/v1/decisions/${encodePath(name)}`;

/** @param {string} name */
const code = (name) => h('code', { class: 'exact' }, name);

/**
 * Builds the part of the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends it.
 */
export function mount(root, app) {
  let looking = new AbortController();
  const name = h('input', { id: 'decision', required: true, autocomplete: 'off', spellcheck: 'false', class: 'mono', oninput: reset });
  const answer = h('div', { role: 'status', class: 'answer' });
  const target = h('label', { for: 'proposal' });
  const value = h('textarea', { id: 'proposal', required: true, rows: 3, spellcheck: 'false', class: 'mono', oninput: showSpaces });
  const text = exactText(value);
  const spaces = h('p', { class: 'problem', role: 'status' });
  const send = h('button', { class: 'primary' }, 'Propose');
  const proposal = h('form', { class: 'proposal', hidden: true, onsubmit: propose }, target, value, send, spaces);
  const list = listing(app, 'decisions', {
    Value: (/** @type {{ name: string, value: string }} */ { value }) => value.length > maxShown ? `${value.slice(0, maxShown)}…` : value,
  });

  /** A proposal can be sent only for the name that was looked up. Its text stays in sight for the next name. */
  function reset() {
    looking.abort();
    answer.replaceChildren();
    withdraw();
  }

  function showSpaces() {
    const padded = Object.entries({ name, proposal: value }).filter(([, field]) => field.value !== field.value.trim());
    spaces.textContent = padded.map(([what]) => `The ${what} begins or ends with a space or a line break, which counts too.`).join(' ');
  }

  function withdraw() {
    target.replaceChildren('Your unsent proposal. To propose it, look up a name that is not decided');
    send.hidden = true;
    proposal.hidden = value.value === '';
  }

  /** @param {Event} event */
  async function look(event) {
    event.preventDefault();
    reset();
    const [asked, { signal }] = [name.value, looking = new AbortController()];
    try {
      const decided = await (await app.api(pathOf(asked), { signal })).text();
      answer.replaceChildren(h('p', {}, code(asked), ' is decided, and never changes:'), h('pre', {}, decided));
    } catch (error) {
      if (signal.aborted)
        return;
      if (!(error instanceof ApiError && error.status === 404)) {
        answer.replaceChildren(h('p', { class: 'problem' }, /** @type {Error} */ (error).message));
        return;
      }
      const time = new Date().toLocaleTimeString([], { hourCycle: 'h23' });
      answer.replaceChildren(h('p', {}, 'Nothing was decided for ', code(asked), ` at ${time}. A decision can never be changed.`));
      if (!may(app.user, 'write', asked))
        return;
      target.replaceChildren('Your proposal for ', code(asked));
      proposal.hidden = send.hidden = false;
      showSpaces();
    }
  }

  /** @param {Event} event */
  async function propose(event) {
    event.preventDefault();
    const [asked, mine] = [name.value, text.read()];
    send.disabled = value.readOnly = true;
    try {
      const response = await app.api(pathOf(asked), { method: 'POST', body: mine });
      const decided = h('pre', {}, await response.text());
      answer.replaceChildren(...response.headers.get('Paxos-Decided') === 'mine'
        ? [h('p', {}, 'Your value is decided for ', code(asked), ':'), decided]
        : [h('p', {}, 'Another proposal was first. This value is decided for ', code(asked), ':'), decided,
          h('p', {}, 'Your proposal was:'), h('pre', {}, mine)]);
      text.load('');
      if (name.value === asked || send.hidden)
        withdraw();
      list.refresh();
    } catch (error) {
      answer.replaceChildren(h('p', { class: 'problem' }, code(asked), ': ', failureOf(error, 'Not proposed.')));
    }
    send.disabled = value.readOnly = false;
  }

  root.append(h('div', { class: 'stack' }, h('section', { class: 'panel narrow' },
    h('h2', {}, title),
    h('p', { class: 'muted' }, 'For each name, the nodes decide on one of the proposed values, forever.'),
    h('form', { class: 'inline', onsubmit: look }, h('label', { for: 'decision' }, 'Name'), name, h('button', {}, 'Look')),
    answer, proposal), list.element));
  const release = protect(() => send.disabled ? 'Your proposal has no answer yet.'
    : value.value ? 'You have typed a proposal.' : undefined);
  return () => {
    release();
    looking.abort();
    list.end();
  };
}
