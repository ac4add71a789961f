/** @import { App } from '../app.js' */
import { h } from '../dom.js';
import * as decisions from './decisions.js';
import * as locks from './locks.js';
import * as registers from './registers.js';
import * as sessions from './sessions.js';
import * as znodes from './znodes.js';

export const title = 'Data';

const parts = { registers, decisions, locks, sessions, znodes };

/**
 * Builds the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends the view.
 */
export function mount(root, app) {
  const links = Object.entries(parts).map(([name, part]) => h('a', { href: `#data/${name}` }, part.title));
  const content = h('div');
  root.append(h('h1', { class: 'unseen' }, title), h('nav', { class: 'parts', 'aria-label': title }, ...links), content);
  let end = () => {};
  const show = () => {
    const wanted = location.hash.split(/[/?]/)[1];
    const name = /** @type {keyof typeof parts} */ (Object.hasOwn(parts, wanted) ? wanted : 'registers');
    links.forEach((link) => link.hash === `#data/${name}` ? link.setAttribute('aria-current', 'page') : link.removeAttribute('aria-current'));
    end();
    content.replaceChildren();
    end = parts[name].mount(content, app);
  };
  const stop = app.nodes.follow(() => {
    links[Object.keys(parts).indexOf('znodes')].hidden = !app.nodes.status?.zooKeeper;
  });
  addEventListener('hashchange', show);
  show();
  return () => {
    removeEventListener('hashchange', show);
    stop();
    end();
  };
}
