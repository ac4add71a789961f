/** @import { App } from '../app.js' */
import { h } from '../dom.js';

const pageSize = 50;

/**
 * Creates a panel that shows a list of the node page by page.
 * @template {{ name?: string, id?: number }} Item
 * @param {App} app
 * @param {string} kind The last segment of the list's path.
 * @param {Record<string, (item: Item) => string | Node>} columns The columns after the name, by their headings.
 * @param {boolean} hasNames False: the items have ids, which no prefix selects.
 * @returns {{ element: HTMLElement, refresh: () => void, end: () => void }}
 */
export function listing(app, kind, columns, hasNames = true) {
  /** The names after which the second and the later pages begin. @type {string[]} */
  let starts = [];
  let next = '';
  let reading = new AbortController();
  const refresh = () => void open(starts);
  const prefix = h('input', { id: `${kind}-prefix`, type: 'search', autocomplete: 'off', spellcheck: 'false', class: 'mono', oninput: () => open([]) });
  const problem = h('p', { class: 'problem', role: 'alert' });
  const rows = h('tbody');
  const empty = h('p', { class: 'muted', hidden: true }, `There are no ${kind} here.`);
  const back = h('button', { onclick: () => open(starts.slice(0, -1)) }, 'Previous');
  const forth = h('button', { onclick: () => open([...starts, next]) }, 'Next');

  /** @param {string[]} wanted */
  async function open(wanted) {
    starts = wanted;
    reading.abort();
    const { signal } = reading = new AbortController();
    back.disabled = starts.length === 0;
    forth.disabled = true;
    const query = new URLSearchParams({ ...hasNames && { prefix: prefix.value.trim() }, limit: String(pageSize) });
    if (starts.length > 0)
      query.set('after', starts[starts.length - 1]);
    try {
      /** @type {{ items: Item[], next: string | null }} */
      const page = await (await app.api(`/v1/${kind}?${query}`, { signal })).json();
      rows.replaceChildren(...page.items.map((item) => h('tr', {},
        h('th', { scope: 'row', class: 'mono' }, item.name ?? String(item.id)),
        ...Object.entries(columns).map(([heading, text]) => h('td', { 'data-name': heading }, text(item))))));
      next = page.next ?? '';
      forth.disabled = page.next === null;
      empty.hidden = page.items.length > 0;
      problem.textContent = '';
    } catch (error) {
      if (signal.aborted)
        return;
      rows.replaceChildren();
      empty.hidden = true;
      problem.textContent = /** @type {Error} */ (error).message;
    }
  }

  refresh();
  const filter = hasNames ? [h('label', { for: prefix.id }, `Only ${kind} that begin with`), prefix] : [];
  const element = h('section', { class: 'panel' },
    h('h2', {}, `All ${kind}`),
    h('div', { class: 'inline' }, ...filter, h('button', { onclick: refresh }, 'Refresh')),
    problem,
    h('table', { class: 'listing' }, h('thead', {}, h('tr', {}, ...[hasNames ? 'Name' : 'Id', ...Object.keys(columns)].map((heading) => h('th', {}, heading)))), rows),
    empty,
    h('div', { class: 'inline pages' }, back, forth));
  return { element, refresh, end: () => reading.abort() };
}
