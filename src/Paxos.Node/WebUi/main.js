import { checkAddress, claimAddresses, isOfOtherSignIn } from './address.js';
import { App } from './app.js';
import { connectionOf } from './connection.js';
import { h, update } from './dom.js';
import { guardAddress } from './drafts.js';
import { watchGestures } from './gestures.js';
import * as cluster from './views/cluster.js';
import * as data from './views/data.js';
import * as learn from './views/learn.js';
import * as operate from './views/operate.js';

/** @type {Record<string, { title: string, mount: (root: HTMLElement, app: App) => () => void }>} */
const views = { cluster, data, operate, learn };

const app = new App();
const main = /** @type {HTMLElement} */ (document.getElementById('main'));
const name = /** @type {HTMLElement} */ (document.getElementById('cluster-name'));
const connection = /** @type {HTMLElement} */ (document.getElementById('connection'));
const links = new Map(Object.entries(views).map(([name, view]) => [name, h('a', { href: `#${name}` }, view.title)]));
document.getElementById('views')?.append(...links.values());

/** @type {() => void} */
let end = () => {};

/** @type {string | undefined} */
let shown;

/**
 * The rest of the hash, after a slash, belongs to the view.
 * @param {HashChangeEvent} [event]
 */
function show(event) {
  const wanted = location.hash.slice(1).split('/')[0];
  const name = Object.hasOwn(views, wanted) ? wanted : 'cluster';
  if (name === shown)
    return;
  // The link to a view returns to the address at which the visitor left it.
  if (event && shown)
    links.get(shown)?.setAttribute('href', new URL(event.oldURL).hash || `#${shown}`);
  links.get(name)?.setAttribute('href', `#${name}`);
  shown = name;
  end();
  const root = h('div', { class: `view ${name}` });
  main.replaceChildren(root);
  end = views[name].mount(root, app);
  document.title = `${views[name].title} – Paxos`;
  links.forEach((link, view) => view === name ? link.setAttribute('aria-current', 'page') : link.removeAttribute('aria-current'));
}

app.nodes.follow(() => {
  name.textContent = app.nodes.status?.cluster ?? 'Paxos';
  update(connection, h('p', { id: 'connection', role: 'status', class: app.nodes.exile && 'problem' }, ...connectionOf(app)));
});
// The hash names the view, so the link must not change it.
document.querySelector('.skip')?.addEventListener('click', (event) => {
  event.preventDefault();
  main.focus();
});
// The browser may have kept this page while another user signed in.
addEventListener('pageshow', (event) => {
  if (event.persisted && isOfOtherSignIn()) {
    document.body.replaceChildren();
    location.reload();
  }
});
addEventListener('hashchange', checkAddress);
addEventListener('hashchange', guardAddress);
checkAddress();
watchGestures();
app.login.begin().then(() => {
  claimAddresses();
  addEventListener('hashchange', show);
  show();
});
