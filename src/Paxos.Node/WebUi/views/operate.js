/** @import { App } from '../app.js' */
/** @import { Action } from '../changes.js' */
import { commandOf, effectOf, freeIdOf, joinCommandOf } from '../changes.js';
import { h, update } from '../dom.js';
import { clusterOf, stateOf, summaryOf } from '../model.js';
import { healingPanel } from './healing.js';

export const title = 'Operate';

/** @type {Record<Action, string>} */
const names = { lead: 'Make leader', promote: 'Give a vote', replace: 'Replace', remove: 'Remove', add: 'Add' };

/**
 * Builds the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends the view.
 */
export function mount(root, app) {
  const summary = h('p');
  const rows = h('tbody', {
    onclick: (/** @type {Event} */ e) => {
      const { action, id } = /** @type {HTMLElement} */ (e.target).dataset;
      if (action && id)
        ask(/** @type {Action} */ (action), id, '');
    },
  });
  const done = h('p', { role: 'status', class: 'done' });
  const id = h('input', {
    id: 'new-id', required: true, autocomplete: 'off', pattern: '\\s*[A-Za-z0-9_.\\-]+\\s*', title: 'Letters, digits, "-", "_" and ".".', oninput: showJoin,
  });
  const address = h('input', {
    id: 'new-address', autocomplete: 'off', placeholder: 'HOST:PORT (optional)', pattern: '\\s*([^\\s\\/]+:[0-9]+)?\\s*',
    title: 'HOST:PORT as in --bind, without http://.', oninput: showJoin,
  });
  const join = h('pre');
  const healing = healingPanel(app);

  function showJoin() {
    const members = clusterOf(app.nodes.known)?.members ?? [];
    id.placeholder = freeIdOf(members);
    // Replacing the same text would end the visitor's selection.
    update(join, h('pre', {}, joinCommandOf(id.value.trim(), address.value.trim(), members)));
  }

  /**
   * Explains the change, and makes it if the visitor confirms it.
   * @param {Action} action
   * @param {string} node
   * @param {string} at
   */
  function ask(action, node, at) {
    const cluster = clusterOf(app.nodes.known);
    if (!cluster)
      return;
    const problem = h('p', { class: 'problem', role: 'alert' });
    const confirm = h('button', { class: action === 'remove' || action === 'replace' ? 'danger' : 'primary' }, names[action]);
    const dialog = h('dialog', { 'aria-labelledby': 'change', onclose: () => dialog.remove() },
      h('form', { onsubmit: async (/** @type {Event} */ e) => {
        e.preventDefault();
        confirm.disabled = true;
        confirm.textContent = 'Please wait…';
        problem.textContent = '';
        try {
          await send(action, node, at);
          done.textContent = action === 'lead' ? `Node ${node} is the leader now.` : `Done: ${names[action].toLowerCase()} ${node}.`;
          dialog.close();
        } catch (error) {
          problem.textContent = /** @type {Error} */ (error).message;
          confirm.disabled = false;
          confirm.textContent = names[action];
        }
      } },
      h('h2', { id: 'change' }, action === 'lead' ? `Make ${node} the leader?` : `${names[action]} ${node}?`),
      ...effectOf(action, node, cluster).map((sentence) => h('p', {}, sentence)),
      h('p', { class: 'muted' }, 'The same as a command:'),
      h('pre', {}, commandOf(action, node, at, app.node)),
      problem,
      h('div', { class: 'inline' }, confirm, h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel'))));
    document.body.append(dialog);
    dialog.showModal();
  }

  /**
   * @param {Action} action
   * @param {string} node
   * @param {string} at
   */
  async function send(action, node, at) {
    const [path, body] = action === 'lead' ? ['/v1/leader', { id: node }] : ['/v1/members', { action, id: node, address: at || null }];
    await app.api(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) });
  }

  root.append(h('div', { class: 'stack' },
    h('h1', {}, title),
    h('section', { class: 'panel' },
      h('h2', {}, 'Members'), summary, done,
      h('table', { class: 'members' }, h('thead', {}, h('tr', {}, ...['Node', 'State', 'Changes'].map((name) => h('th', {}, name)))), rows)),
    healing.element,
    h('section', { class: 'panel' },
      h('h2', {}, 'Add a node'),
      h('p', {}, 'First start it with an empty data directory. --bind and --http are its own addresses:'),
      join,
      h('form', { class: 'inline', onsubmit: (/** @type {Event} */ e) => {
        e.preventDefault();
        ask('add', id.value.trim(), address.value.trim());
      } },
      h('label', { for: 'new-id' }, 'Id'), id,
      h('label', { for: 'new-address' }, 'Address'), address,
      h('button', { class: 'primary' }, 'Add…')))));

  return app.nodes.follow(() => {
    const cluster = clusterOf(app.nodes.known);
    if (!cluster)
      return;
    showJoin();
    healing.show(cluster.leader);
    const { title: heading, text } = summaryOf(cluster);
    summary.textContent = `${heading}. ${text}`;
    update(rows, h('tbody', {}, ...cluster.members.map((member) => {
      /** @type {Action[]} */
      const actions = member.role === 'learner' ? ['promote', 'remove']
        : member.isLeader || member.state === 'away' || member.state === 'stopped' ? ['replace', 'remove']
        : ['lead', 'replace', 'remove'];
      return h('tr', {},
        h('th', { scope: 'row' }, member.id),
        h('td', {}, h('span', { class: `state ${member.isLeader ? 'leads' : member.state}` }, stateOf(member))),
        h('td', { class: 'inline' }, ...actions.map((action) => h('button', { 'data-action': action, 'data-id': member.id }, `${names[action]}…`))));
    })));
  });
}
