/** @import { App } from '../app.js' */
/** @import { Item, Register } from '../store.js' */
/** @import { Page } from './pages.js' */
import { h } from '../dom.js';
import { mayLeave } from '../drafts.js';
import { Fact } from '../knowledge.js';
import { changesBetween } from '../lists.js';
import { absent, readRegister } from '../store.js';
import { may, mayAll, stemOf } from '../user.js';
import { preview, timeLeft, valueOf } from '../values.js';
import { editor } from './editor.js';
import { pages } from './pages.js';
import { confirmPurge } from './purge.js';

export const title = 'Registers';

const maxChanges = 20;

/**
 * Builds the part of the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends it.
 */
export function mount(root, app) {
  /** The page in the table, if it is current. Changes since an outdated page have no known time. @type {Page<Item> | undefined} */
  let shown;

  /** @type {ReturnType<typeof editor> | undefined} */
  let side;

  /** The register that was clicked last. A slow answer must not replace a later one. @type {Fact<Register>} */
  const clicked = new Fact();

  const news = h('p', { role: 'status' });
  const changes = h('ol', { class: 'events' });
  const mounted = new AbortController();
  const create = h('button', { class: 'primary', onclick: () => edit(absent(newKey())) }, 'New register');
  const purge = h('button', { class: 'danger', hidden: true,
    onclick: () => confirmPurge(app, list.prefix.value, list.refresh, mounted.signal) }, 'Delete all of these');
  const list = pages(app, {
    kind: 'registers',
    folder: '',
    table: h('table', { class: 'registers' }, h('thead', {}, h('tr', {}, h('th', {}, 'Key'), h('th', {}, 'Value'),
      ...['Time to live', 'Version'].map((name) => h('th', { class: 'number' }, name))))),
    rowOf,
    nothing: (prefix) => prefix.startsWith('/') ? 'No key begins with a slash. Remove it.'
      : prefix ? 'No key begins with this.' : 'There are no registers yet.',
    shown({ current: page, last, failure }) {
      purge.hidden = list.prefix.value === '' || failure !== undefined || !last?.items.length
        || !mayAll(app.user, 'write', list.prefix.value);
      create.hidden = app.user?.write.length === 0;
      // The query is another one, or was refused.
      if (!last)
        changes.replaceChildren();
      if (shown && page && page !== shown)
        showChanges(changesBetween(shown, page));
      shown = page;
    },
  });
  list.prefix.placeholder = 'all keys';
  list.rows.addEventListener('click', (e) => open(/** @type {HTMLElement} */ (e.target).dataset.key));

  /** Returns the beginning of a key that the visitor may write. */
  function newKey() {
    return may(app.user, 'write', list.prefix.value) ? list.prefix.value : stemOf(app.user?.write[0] ?? '');
  }

  /** @param {string | undefined} key */
  async function open(key) {
    if (key === undefined || !await clicked.ask((signal) => readRegister(app, key, signal)))
      return;
    if (clicked.current)
      edit(clicked.current);
    else
      news.textContent = `"${key}" cannot be opened. ${clicked.failure?.message}`;
  }

  /** @param {Register} register */
  function edit(register) {
    clicked.forget();
    if (mayLeave())
      restart(register);
  }

  /** @param {Register} register */
  function restart(register) {
    side?.end();
    news.textContent = '';
    side = editor(app, register, { restart, closed: returnTo, written(outcome) {
      news.textContent = outcome;
      list.refresh();
    } });
    layout.append(side.element);
    side.focus();
  }

  /**
   * Moves the focus to a row, which also scrolls to it.
   * @param {string} key
   */
  function returnTo(key) {
    ([...list.rows.querySelectorAll('button')].find((button) => button.dataset.key === key) ?? create).focus();
  }

  /** @param {ReturnType<typeof changesBetween>} found */
  function showChanges(found) {
    for (const row of list.rows.rows) {
      if (found.some(({ key }) => key === row.querySelector('button')?.dataset.key))
        row.animate([{ backgroundColor: 'var(--accent-soft)' }, {}], 1500);
    }
    changes.prepend(...found.slice(0, maxChanges).map(({ key, item }) => h('li', {},
      h('time', {}, new Date().toLocaleTimeString([], { hourCycle: 'h23' })),
      h('span', { class: 'text' }, h('b', {}, item ? 'put' : 'gone'), ' ', h('code', {}, key), item && ` ${preview(valueOf(item.value))}`),
      h('span', { class: 'by' }, item?.version))));
    while (changes.childElementCount > maxChanges)
      changes.lastElementChild?.remove();
  }

  const layout = h('div', { class: 'with-side' }, h('div', { class: 'stack' },
    h('section', { class: 'panel' },
      h('div', { class: 'inline' },
        h('label', { for: list.prefix.id }, 'Keys that begin with'), list.prefix, create, purge),
      news, list.element),
    h('section', { class: 'panel' }, h('h2', {}, 'Changes in this table'),
      h('p', { class: 'muted' }, 'The table is read once a second, so it can miss a short-lived value.'), changes)));
  root.append(layout);
  list.begin();
  return () => {
    mounted.abort();
    list.end();
    clicked.forget();
    side?.end();
  };
}

/** @param {Item} item */
function rowOf({ key, value, ttl, session, version }) {
  const ends = [ttl !== undefined && timeLeft(ttl * 1000), session && `session ${session}`].filter(Boolean).join(', ');
  return h('tr', {},
    h('th', { scope: 'row' }, h('button', { class: 'link mono exact', 'data-key': key }, key)),
    h('td', { class: 'value' }, preview(valueOf(value))),
    h('td', { 'data-name': 'Time to live', class: 'number' }, ends || '–'),
    h('td', { 'data-name': 'Version', class: 'number' }, version));
}
