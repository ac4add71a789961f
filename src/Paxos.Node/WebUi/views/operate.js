/** @import { App } from '../app.js' */
/** @import { Action } from '../changes.js' */
import { commandOf, effectOf, freeIdOf, joinCommandOf, refusalOf } from '../changes.js';
import { exileOf } from '../connection.js';
import { h, update } from '../dom.js';
import { protect } from '../drafts.js';
import { avoidPointer } from '../gestures.js';
import { stateOf, summaryOf, unknownState } from '../model.js';
import { Operation, nameOf, names } from '../operation.js';
import { mayAll } from '../user.js';
import { healingPanel } from './healing.js';

export const title = 'Operate';

/**
 * Builds the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends the view.
 */
export function mount(root, app) {
  const summary = h('p', { id: 'state' });
  const notice = h('div');
  const rows = h('tbody', {
    onclick: (/** @type {Event} */ e) => {
      const { action, id } = /** @type {HTMLElement} */ (e.target).dataset;
      if (action && id)
        ask(/** @type {Action} */ (action), id, '');
    },
  });
  const outcomes = h('div', { role: 'status', id: 'outcomes' });
  const id = h('input', {
    id: 'new-id', required: true, autocomplete: 'off', pattern: '\\s*[A-Za-z0-9_.\\-]+\\s*', title: 'Letters, digits, "-", "_" and ".".', oninput: showJoin,
  });
  const address = h('input', {
    id: 'new-address', autocomplete: 'off', placeholder: 'HOST:PORT (optional)', pattern: '\\s*([^\\s\\/]+:[0-9]+)?\\s*',
    title: 'HOST:PORT as in --bind, without http://.', oninput: showJoin,
  });
  const join = h('pre');
  const table = h('table', { class: 'members' },
    h('thead', {}, h('tr', {}, ...['Node', 'State', 'Changes'].map((name) => h('th', {}, name)))), rows);
  const add = h('button', { class: 'primary' }, 'Add…');
  const healing = healingPanel(app);

  /** The open confirmation. @type {{ dialog: HTMLDialogElement, show: () => void } | undefined} */
  let question;

  /** The form's text when its Add was sent. */
  let sent = '';
  const typed = () => `${id.value.trim()} ${address.value.trim()}`.trim();
  const unprotect = protect(() => ['', sent].includes(typed()) ? undefined : 'The node that you typed is not added yet.');

  /** Says why this page cannot change the cluster at all. */
  function obstacle() {
    if (app.user && !mayAll(app.user, 'admin', ''))
      return `Only an admin of all keys may change the cluster, and ${app.user.name} is not one.`;
    return app.nodes.exile?.text;
  }

  function showJoin() {
    const members = app.nodes.cluster?.members ?? [];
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
    let isSending = false;
    const effect = h('div');
    const problem = h('p', { class: 'problem', role: 'alert' });
    const confirm = h('button', { class: action === 'remove' || action === 'replace' ? 'danger' : 'primary' });
    const cancel = h('button', { type: 'button', autofocus: true, onclick: () => dialog.close() });
    const dialog = h('dialog', { 'aria-labelledby': 'change', onclose: () => dialog.remove() },
      h('form', { onsubmit: send },
        h('h2', { id: 'change' }, `${nameOf(action, node).replace(/^./, (first) => first.toUpperCase())}?`),
        effect,
        h('p', { class: 'muted' }, 'The same as a command:'),
        h('pre', {}, commandOf(action, node, at, app.node)),
        problem,
        h('div', { class: 'inline' }, confirm, cancel)));

    function showQuestion() {
      const { cluster } = app.nodes;
      const refusal = obstacle() ?? (cluster ? refusalOf(action, node, cluster) : `${unknownState}.`);
      const sentences = cluster && !refusal ? effectOf(action, node, cluster) : [refusal];
      if (!isSending)
        update(effect, h('div', {}, ...sentences.map((text) => h('p', {}, text))));
      confirm.disabled = isSending || refusal !== undefined;
      confirm.textContent = isSending ? 'Please wait…' : names[action];
      // A request that is on its way cannot be taken back.
      cancel.textContent = isSending ? 'Close' : 'Cancel';
    }

    /** @param {Event} e */
    async function send(e) {
      e.preventDefault();
      const { cluster } = app.nodes;
      if (!cluster)
        return;
      const operation = new Operation(action, node, at, cluster);
      app.operations = [...app.operations.filter((other) => other.isPending), operation];
      if (action === 'add')
        sent = typed();
      isSending = true;
      problem.textContent = '';
      show();
      const refusal = await operation.send(app);
      isSending = false;
      if (refusal && action === 'add')
        sent = '';
      if (refusal && dialog.open) {
        problem.textContent = `Not done. ${refusal}`;
        app.operations = app.operations.filter((other) => other !== operation);
      } else {
        dialog.close();
      }
      show();
    }

    question = { dialog, show: showQuestion };
    showQuestion();
    document.body.append(dialog);
    dialog.showModal();
    avoidPointer(confirm);
  }

  const adding = h('section', { class: 'panel' },
    h('h2', {}, 'Add a node'),
    h('p', {}, 'First start it with an empty data directory. --bind and --http are its own addresses:'),
    join,
    h('form', { class: 'inline', onsubmit: (/** @type {Event} */ e) => {
      e.preventDefault();
      ask('add', id.value.trim(), address.value.trim());
    } },
    h('label', { class: 'field' }, 'Id', id),
    h('label', { class: 'field' }, 'Address', address),
    add));
  root.append(h('div', { class: 'stack' },
    h('h1', {}, title),
    notice,
    h('section', { class: 'panel' },
      h('h2', {}, 'Members'), summary, outcomes, table),
    healing.element,
    adding));

  function show() {
    const { cluster, headline, outage, exile, answers } = app.nodes;
    const [isAdmin, mayChange] = [mayAll(app.user, 'admin', ''), cluster !== null && !obstacle()];
    const { title: heading, text } = cluster ? summaryOf(cluster) : { title: headline, text: outage || 'No node has answered yet.' };
    if (sent !== '' && sent === typed() && cluster?.members.some((member) => member.id === id.value.trim()))
      id.value = address.value = sent = '';
    update(summary, h('p', { id: 'state' }, `${heading}. ${text}`));
    update(notice, h('div', { hidden: !obstacle() }, exile ? exileOf(app) : h('p', { class: 'summary warn' }, obstacle())));
    update(outcomes, h('div', { role: 'status', id: 'outcomes' }, ...app.operations
      .flatMap((operation) => operation.advance(cluster, answers) ?? [])
      .map((report) => h('p', { class: report.level }, report.text))));
    showJoin();
    healing.show(cluster?.leader ?? null, mayChange, isAdmin);
    if (question?.dialog.open)
      question.show();
    add.disabled = !mayChange;
    adding.hidden = (!isAdmin || !cluster) && typed() === '';
    table.hidden = !cluster;
    update(rows, h('tbody', {}, ...(cluster?.members ?? []).map((member) => {
      /** @type {Action[]} */
      const actions = !isAdmin ? []
        : member.role === 'learner' ? ['promote', 'remove']
        : member.isLeader || member.state === 'away' || member.state === 'stopped' ? ['replace', 'remove']
        : ['lead', 'replace', 'remove'];
      return h('tr', {},
        h('th', { scope: 'row' }, member.id),
        h('td', {}, h('span', { class: `state ${member.isLeader ? 'leads' : member.state}` }, stateOf(member))),
        h('td', { class: 'inline' }, ...actions.map((action) =>
          h('button', { 'data-action': action, 'data-id': member.id, disabled: !mayChange }, `${names[action]}…`))));
    })));
  }

  const stop = app.nodes.follow(show);
  return () => {
    stop();
    unprotect();
    question?.dialog.close();
  };
}
