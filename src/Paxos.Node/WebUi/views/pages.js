/** @import { App } from '../app.js' */
/** @import { Fact } from '../knowledge.js' */
import { h, update } from '../dom.js';
import { setEnabled } from '../gestures.js';
import { readablePrefixes } from '../lists.js';
import { readPage, readPermitted } from '../store.js';
import { live } from './live.js';
import { keepPlace, place } from './place.js';

const pageSize = 50;

/**
 * @template Item
 * @typedef {{ items: Item[], next: string | null }} Page
 */

/**
 * Creates a table that follows one page of a list. Its rows are reused, so a row must not have a listener of its own.
 * @template Item
 * @param {App} app
 * @param {object} list
 * @param {string} list.kind The last segment of the list's path.
 * @param {string | null} list.folder See {@link readablePrefixes}.
 * @param {HTMLTableElement} list.table A table without a body.
 * @param {(item: Item) => HTMLElement} list.rowOf
 * @param {(prefix: string) => string} list.nothing Says that the list is empty.
 * @param {(fact: Fact<Page<Item>>) => void} [list.shown] Called after the table has shown what is known about its page.
 */
export function pages(app, { kind, folder, table, rowOf, nothing, shown }) {
  const [prefixName, afterName] = [`${kind}.prefix`, `${kind}.after`];

  /** Null: the visitor has not chosen one. */
  let chosen = place().get(prefixName);

  /** The names after which the second and the later pages begin. */
  let starts = place().getAll(afterName);

  const readable = () => readablePrefixes(app.user, folder);
  const prefix = h('input', { id: `${kind}-prefix`, type: 'search', autocomplete: 'off', spellcheck: 'false', class: 'mono',
    value: chosen ?? readable()[0], oninput: () => choose(prefix.value) });
  const offers = h('div', { onclick: (/** @type {Event} */ e) => {
    const offered = /** @type {HTMLElement} */ (e.target).dataset.prefix;
    if (offered !== undefined)
      choose(prefix.value = offered);
  } });
  const [problem, rows, note] = [h('div', { role: 'alert' }), h('tbody'), h('p')];
  const back = h('button', { onclick: () => turn(starts.slice(0, -1)) }, 'Previous');
  const forth = h('button', { onclick: () => turn([...starts, list.fact.last?.next ?? '']) }, 'Next');
  const element = h('div', {}, offers, problem, note, table, h('div', { class: 'inline pages' }, back, forth));
  table.append(rows);

  /** @type {(signal: AbortSignal) => Promise<Page<Item>>} */
  const read = async (signal) => {
    if (readable().length === 0)
      throw new Error(`You have no permission to read ${kind}.`);
    const range = { prefix: prefix.value, after: starts.at(-1), limit: pageSize };
    return folder === null ? readPage(app, kind, range, signal) : readPermitted(app, kind, folder, range, signal);
  };
  const list = live(read, show);

  /** @param {string} wanted */
  function choose(wanted) {
    chosen = wanted;
    open([]);
  }

  /** @param {string[]} wanted */
  function turn(wanted) {
    open(wanted);
    element.parentElement?.scrollIntoView();
  }

  /** @param {string[]} wanted */
  function open(wanted) {
    starts = wanted;
    list.begin();
    keepPlace({ [prefixName]: chosen ? [chosen] : [], [afterName]: starts });
  }

  function show() {
    const { fact } = list;
    const prefixes = readable();
    // The page may learn late who the user is.
    if (chosen === null && prefix.value !== (prefixes[0] ?? '')) {
      prefix.value = prefixes[0] ?? '';
      return open([]);
    }
    const page = fact.failure ? undefined : fact.last;
    const isAtEnd = page?.items.length === 0 && page.next === null;
    // The rows of this page and of all later ones are gone, but earlier ones may exist.
    if (isAtEnd && starts.length > 0)
      return open(starts.slice(0, -1));
    update(offers, prefixes.length === 0 || prefixes.includes('') ? h('div') : h('div', { class: 'inline offers' }, 'You may read',
      ...prefixes.map((offered) => h('button', { class: 'link mono exact', 'data-prefix': offered }, offered))));
    update(problem, h('div', { role: 'alert', class: 'problem' }, fact.failure?.message));
    update(note, h('p', { class: 'muted' },
      page ? [fact.line(), isAtEnd ? nothing(prefix.value) : ''].join(' ').trim() : !fact.failure && 'Loading…'));
    update(rows, h('tbody', { class: fact.current ? null : 'outdated' }, ...page?.items.map(rowOf) ?? []));
    setEnabled(back, starts.length > 0);
    setEnabled(forth, Boolean(page?.next));
    shown?.(fact);
  }

  return { element, prefix, rows, begin: list.begin, refresh: list.refresh, end: list.end };
}
