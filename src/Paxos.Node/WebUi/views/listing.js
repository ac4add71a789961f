/** @import { App } from '../app.js' */
import { h } from '../dom.js';
import { pages } from './pages.js';

/**
 * Creates a panel that follows a list of the node page by page.
 * @template {{ name?: string, id?: number }} Item
 * @param {App} app
 * @param {string} kind The last segment of the list's path.
 * @param {Record<string, (item: Item) => string | Node>} columns The columns after the name, by their headings.
 * @param {string | null} folder What permissions put before the names. Null: the items have ids, which no prefix selects.
 * @returns {{ element: HTMLElement, refresh: () => void, end: () => void }}
 */
export function listing(app, kind, columns, folder = '') {
  const headings = [folder === null ? 'Id' : 'Name', ...Object.keys(columns)];
  const list = pages(app, {
    kind,
    folder,
    table: h('table', { class: 'listing' }, h('thead', {}, h('tr', {}, ...headings.map((heading) => h('th', {}, heading))))),
    rowOf: (/** @type {Item} */ item) => h('tr', {},
      h('th', { scope: 'row', class: 'mono exact' }, item.name ?? String(item.id)),
      ...Object.entries(columns).map(([heading, text]) => h('td', { 'data-name': heading }, text(item)))),
    nothing: (prefix) => prefix ? `No ${kind} begin with this.` : `There are no ${kind}.`,
  });
  const element = h('section', { class: 'panel' },
    h('h2', {}, `All ${kind}`),
    folder !== null && h('div', { class: 'inline' }, h('label', { for: list.prefix.id }, `Only ${kind} that begin with`), list.prefix),
    list.element);
  list.begin();
  return { element, refresh: list.refresh, end: list.end };
}
