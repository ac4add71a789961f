/** @import { App } from '../app.js' */
import { h } from '../dom.js';
import { valueOf } from '../values.js';

export const title = 'ZooKeeper';

/**
 * Builds the part of the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends it.
 */
export function mount(root, app) {
  const panel = h('section', { class: 'panel' });
  root.append(panel);

  /**
   * @param {string} path
   * @param {string} [after]
   */
  async function open(path, after = '') {
    try {
      show(await (await app.api(`/v1/zookeeper/nodes?${new URLSearchParams({ path, after })}`)).json());
    } catch (error) {
      panel.replaceChildren(h('h2', {}, title), h('p', { class: 'problem' }, /** @type {Error} */ (error).message),
        h('button', { onclick: () => open('/') }, 'Go to /'));
    }
  }

  /** @param {{ path: string, data: string | null, version: number, isEphemeral: boolean, children: string[], next: string | null }} node */
  function show(node) {
    const { path, data, version, isEphemeral, children, next } = node;
    const names = path.split('/').filter((name) => name);
    const value = data === null ? null : valueOf(data);
    panel.replaceChildren(
      h('h2', { class: 'mono path' }, link('/', '/'), ...names.flatMap((name, i) => [
        i > 0 && '/', link(name, `/${names.slice(0, i + 1).join('/')}`),
      ])),
      h('p', { class: 'muted' }, `Version ${version}${isEphemeral ? ', ends with its session' : ''}`),
      value ? h('pre', {}, value.text ?? `${value.bytes} bytes that are not text`) : h('p', { class: 'muted' }, 'It has no data.'),
      children.length > 0 ? h('ul', { class: 'children mono' }, ...children.map((name) => h('li', {}, link(name, `${path === '/' ? '' : path}/${name}`))))
        : h('p', { class: 'muted' }, 'It has no children.'),
      next && h('button', { onclick: () => open(path, next) }, 'Next children') || '');
  }

  /**
   * @param {string} text
   * @param {string} path
   */
  function link(text, path) {
    return h('button', { class: 'link', onclick: () => open(path) }, text);
  }

  open('/');
  return () => {};
}
