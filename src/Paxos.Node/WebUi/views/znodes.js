/** @import { App } from '../app.js' */
import { h, update } from '../dom.js';
import { valueOf } from '../values.js';
import { live } from './live.js';
import { place } from './place.js';

export const title = 'ZooKeeper';

/**
 * @typedef {{ path: string, data: string | null, version: number, isEphemeral: boolean, children: string[], next: string | null }} Znode
 */

/**
 * Builds the part of the view. The address names the path, so Back and a reload stay in the tree.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends it.
 */
export function mount(root, app) {
  const [path, after] = [place().get('path') ?? '/', place().get('after') ?? ''];
  const names = path.split('/').filter((name) => name);
  const content = h('div');
  root.append(h('section', { class: 'panel' },
    h('h2', { class: 'mono path' }, link('/', '/'), ...names.flatMap((name, i) => [
      i > 0 && '/', link(name, `/${names.slice(0, i + 1).join('/')}`),
    ])),
    content));

  /** @type {(signal: AbortSignal) => Promise<Znode>} */
  const read = async (signal) => (await app.api(`/v1/zookeeper/nodes?${new URLSearchParams({ path, after })}`, { signal })).json();
  const node = live(read, (fact) => update(content, fact.failure ? h('div', {}, h('p', { class: 'problem' }, fact.failure.message))
    : h('div', { class: fact.current ? null : 'outdated' },
      h('p', { class: 'muted' }, fact.last ? fact.line() : 'Loading…'), ...fact.last ? describe(fact.last, after) : [])));
  node.begin();
  return node.end;
}

/**
 * @param {Znode} node
 * @param {string} after
 */
function describe({ path, data, version, isEphemeral, children, next }, after) {
  const value = data === null ? null : valueOf(data);
  return [
    h('p', { class: 'muted' }, `Version ${version}${isEphemeral ? ', ends with its session' : ''}`),
    value ? h('pre', {}, value.text ?? `${value.bytes} bytes that are not text`) : h('p', { class: 'muted' }, 'It has no data.'),
    children.length > 0
      ? h('ul', { class: 'children mono' }, ...children.map((name) => h('li', {}, link(name, `${path === '/' ? '' : path}/${name}`))))
      : h('p', { class: 'muted' }, after ? 'It has no further children.' : 'It has no children.'),
    h('div', { class: 'inline pages' }, after && link('First children', path), next && link('Next children', path, next)),
  ];
}

/**
 * @param {string} text
 * @param {string} path
 * @param {string} [after]
 */
function link(text, path, after) {
  return h('a', { href: `#data/znodes?${new URLSearchParams({ path, ...after && { after } })}`, onclick: () => scrollTo(0, 0) }, text);
}
