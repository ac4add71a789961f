/** @import { App } from '../app.js' */
import { h } from '../dom.js';
import * as decisions from './decisions.js';
import * as locks from './locks.js';
import * as registers from './registers.js';
import * as sessions from './sessions.js';
import * as znodes from './znodes.js';

export const title = 'Data';

const parts = { registers, decisions, locks, sessions, znodes };

/** The address at which the visitor has left each part. It has the prefix and the page. @type {Map<string, string>} */
const addresses = new Map();

/**
 * Builds the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends the view.
 */
export function mount(root, app) {
  const links = Object.values(parts).map((part) => h('a', {}, part.title));
  const content = h('div');
  root.append(h('h1', { class: 'unseen' }, title), h('nav', { class: 'parts', 'aria-label': title }, ...links), content);
  let end = () => {};
  let shown = '';
  const show = (/** @type {HashChangeEvent | undefined} */ event) => {
    if (event)
      addresses.set(shown, new URL(event.oldURL).hash);
    const wanted = location.hash.split(/[/?]/)[1];
    const name = /** @type {keyof typeof parts} */ (Object.hasOwn(parts, wanted) ? wanted : 'registers');
    addresses.delete(shown = name);
    Object.keys(parts).forEach((part, i) => {
      links[i].href = addresses.get(part) ?? `#data/${part}`;
      links[i].ariaCurrent = part === name ? 'page' : null;
    });
    end();
    content.replaceChildren();
    end = parts[name].mount(content, app);
  };
  const stop = app.nodes.follow(() => {
    links[Object.keys(parts).indexOf('znodes')].hidden = !app.nodes.status?.zooKeeper;
  });
  addEventListener('hashchange', show);
  show(undefined);
  return () => {
    removeEventListener('hashchange', show);
    stop();
    end();
  };
}
