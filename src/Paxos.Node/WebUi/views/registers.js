/** @import { App } from '../app.js' */
/** @import { Value } from '../values.js' */
import { ApiError } from '../app.js';
import { h, update } from '../dom.js';
import { eventsIn } from '../sse.js';
import { preview, timeLeft, valueOf } from '../values.js';
import { editor } from './editor.js';
import { confirmPurge } from './purge.js';

export const title = 'Registers';

const pageSize = 50;
const maxChanges = 20;
const retryMs = 1000;
const tickMs = 1000;

/** @typedef {{ expiresAt?: number, session?: number }} Lifetime expiresAt: in the time of Date.now(). */
/** @typedef {{ key: string, version: number, value: Value, lifetime?: Lifetime }} Register lifetime: undefined until it is read. */
/** @typedef {{ name: string, key: string, version: number, value: Value | null }} Change value: null if the register was deleted. */

/**
 * Builds the part of the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends it.
 */
export function mount(root, app) {
  /** @type {Map<string, Register>} */
  let shown = new Map();

  /** The keys after which each page begins. */
  let pages = [''];

  /** @type {string | null} */
  let next = null;

  /** Changes that are not shown yet. @type {Change[]} */
  let waiting = [];

  /** The events of a watch have no time to live, so it must be read after a write. */
  let areLifetimesStale = false;

  let reading = new AbortController();
  const prefix = h('input', { id: 'prefix', type: 'search', autocomplete: 'off', spellcheck: 'false', class: 'mono', placeholder: 'all keys', oninput: () => open(['']) });
  const problem = h('p', { class: 'problem', role: 'alert' });
  const rows = h('tbody', {
    onclick: (/** @type {Event} */ e) => {
      const item = shown.get(/** @type {HTMLElement} */ (e.target).dataset.key ?? '');
      if (item)
        side.open(item.key).catch((error) => problem.textContent = error.message);
    },
  });
  const count = h('p', { class: 'muted' });
  const back = h('button', { onclick: () => open(pages.slice(0, -1)) }, 'Previous');
  const forth = h('button', { onclick: () => open([...pages, /** @type {string} */ (next)]) }, 'Next');
  const changes = h('ol', { class: 'events' });
  const purge = h('button', { class: 'danger', onclick: () => confirmPurge(app, prefix.value.trim(), () => open([''])) }, 'Remove all of these');
  const side = editor(app);

  /** @param {string[]} wanted */
  async function open(wanted) {
    pages = wanted;
    purge.hidden = prefix.value.trim() === '';
    reading.abort();
    const { signal } = reading = new AbortController();
    try {
      const page = await readPage(pages.at(-1), signal);
      shown = new Map(page.items.map((/** @type {any} */ item) =>
        [item.key, { ...item, value: valueOf(item.value), lifetime: lifetimeOf(item) }]));
      next = page.next;
      areLifetimesStale = false;
      problem.textContent = '';
      tick(signal);
      await follow(page.revision, signal);
    } catch (error) {
      if (signal.aborted)
        return;
      problem.textContent = /** @type {Error} */ (error).message;
      // The page cannot do better with a request that is refused.
      if (!(error instanceof ApiError) || [0, 429].includes(error.status) || error.status >= 500)
        setTimeout(() => signal.aborted || open(pages), retryMs);
    }
  }

  /**
   * @param {string | undefined} after
   * @param {AbortSignal} signal
   */
  async function readPage(after, signal) {
    const query = new URLSearchParams({ prefix: prefix.value.trim(), limit: String(pageSize) });
    if (after)
      query.set('after', after);
    return (await app.api(`/v1/registers?${query}`, { signal })).json();
  }

  /**
   * Counts the times to live down, and reads them at most once per tick.
   * @param {AbortSignal} signal
   */
  async function tick(signal) {
    if (signal.aborted)
      return;
    if (areLifetimesStale)
      await readLifetimes(signal).catch(() => areLifetimesStale = true);
    show();
    setTimeout(() => tick(signal), tickMs);
  }

  /** @param {AbortSignal} signal */
  async function readLifetimes(signal) {
    areLifetimesStale = false;
    // New registers can make the table longer than one page.
    let after = pages.at(-1);
    do {
      const page = await readPage(after, signal);
      for (const item of page.items) {
        const register = shown.get(item.key);
        if (register)
          register.lifetime = lifetimeOf(item);
      }
      after = page.next;
    } while (after && after !== next && shown.has(after));
  }

  /**
   * Shows the changes as they happen.
   * @param {number} revision
   * @param {AbortSignal} signal
   */
  async function follow(revision, signal) {
    let last = String(revision);
    while (!signal.aborted) {
      const response = await app.api(`/v1/registers?${new URLSearchParams({ prefix: prefix.value.trim(), watch: 'true' })}`, { signal, headers: { 'Last-Event-ID': last } });
      /** The changes of one revision are shown together. @type {Change[]} */
      let together = [];
      try {
        for await (const event of eventsIn(/** @type {ReadableStream<Uint8Array>} */ (response.body))) {
          // The node does not remember all changes any more.
          if (event.name === 'reset') {
            open(pages);
            return;
          }
          const item = JSON.parse(event.data);
          together.push({ ...item, name: event.name, value: item.value === null ? null : valueOf(item.value) });
          if (item.more)
            continue;
          // Only here, because the next stream must repeat the changes that a broken one leaves in `together`.
          last = event.id ?? last;
          // Many changes can arrive at once.
          if (waiting.length === 0)
            requestAnimationFrame(showChanges);
          together.forEach((change) => waiting.push(change));
          together = [];
        }
      } catch {
        // The connection broke. The next node goes on after the last change.
      }
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }

  function showChanges() {
    const batch = waiting;
    waiting = [];
    for (const item of batch) {
      const { key, version, value } = item;
      if (value === null)
        shown.delete(key);
      else if (shown.has(key) || (key > /** @type {string} */ (pages.at(-1)) && (!next || key <= next)))
        shown.set(key, { ...shown.get(key), key, version, value });
      areLifetimesStale ||= shown.has(key);
    }
    // The editor reads its register again, so only the last change of each key matters.
    new Map(batch.map((item) => [item.key, item])).forEach((item) => side.changed(item));
    show();
    for (const row of rows.rows) {
      if (batch.some((item) => item.key === row.dataset.key))
        row.animate([{ backgroundColor: 'var(--accent-soft)' }, {}], 1500);
    }
    changes.prepend(...batch.slice(-maxChanges).reverse().map(({ name, key, version, value }) => h('li', {},
      h('time', {}, new Date().toLocaleTimeString([], { hourCycle: 'h23' })),
      h('span', { class: 'text' }, h('b', {}, name), ' ', h('code', {}, key), value && ` ${preview(value)}`),
      h('span', { class: 'by' }, version))));
    while (changes.childElementCount > maxChanges)
      changes.lastElementChild?.remove();
  }

  function show() {
    const items = [...shown.values()].sort((one, other) => one.key < other.key ? -1 : 1);
    update(rows, h('tbody', {}, ...items.map((item) => h('tr', { 'data-key': item.key },
      h('th', { scope: 'row' }, h('button', { class: 'link mono', 'data-key': item.key }, item.key)),
      h('td', { class: 'value' }, preview(item.value)),
      h('td', { 'data-name': 'Time to live', class: 'number' }, item.lifetime ? lifetimeText(item.lifetime) : '…'),
      h('td', { 'data-name': 'Version', class: 'number' }, item.version)))));
    count.textContent = items.length > 0 ? '' : prefix.value.trim().startsWith('/') ? 'No key begins with a slash. Remove it.'
      : prefix.value.trim() ? 'No key begins with this.' : 'There are no registers yet.';
    back.disabled = pages.length === 1;
    forth.disabled = !next;
  }

  root.append(h('div', { class: 'with-side' }, h('div', { class: 'stack' },
    h('section', { class: 'panel' },
      h('div', { class: 'inline' },
        h('label', { for: 'prefix' }, 'Keys that begin with'), prefix,
        h('button', { class: 'primary', onclick: () => side.create(prefix.value.trim()) }, 'New register'), purge),
      problem,
      h('table', { class: 'registers' },
        h('thead', {}, h('tr', {}, h('th', {}, 'Key'), h('th', {}, 'Value'),
          ...['Time to live', 'Version'].map((name) => h('th', { class: 'number' }, name)))), rows),
      count,
      h('div', { class: 'inline pages' }, back, forth)),
    h('section', { class: 'panel' }, h('h2', {}, 'Changes while you watch'), changes)), side.element));
  open(['']);
  return () => reading.abort();
}

/** @param {{ ttl?: number, session?: number }} item */
function lifetimeOf({ ttl, session }) {
  return { expiresAt: ttl === undefined ? undefined : Date.now() + ttl * 1000, session };
}

/** @param {Lifetime} lifetime */
function lifetimeText({ expiresAt, session }) {
  const ends = [expiresAt && timeLeft(expiresAt - Date.now()), session && `session ${session}`];
  return ends.filter(Boolean).join(', ') || '–';
}
