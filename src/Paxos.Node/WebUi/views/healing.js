/** @import { App } from '../app.js' */
import { h, update } from '../dom.js';
import { setEnabled } from '../gestures.js';

/**
 * Builds the panel of self-healing. It is hidden while no node has self-healing on.
 * @param {App} app
 * @returns {{ element: HTMLElement, show: (leader: string | null, mayChange: boolean, isAdmin: boolean) => void }}
 */
export function healingPanel(app) {
  let isPaused = false;
  let isSending = false;

  /** @type {string | null} */
  let lastLeader = null;

  const report = h('div');
  const problem = h('p', { class: 'problem', role: 'alert' });
  const button = h('button', { onclick: toggle });
  const element = h('section', { class: 'panel', id: 'healing' }, h('h2', {}, 'Self-healing'), report, problem, button);
  element.hidden = true;

  async function toggle() {
    isSending = true;
    setEnabled(button, false);
    problem.textContent = '';
    try {
      await app.api('/v1/healing', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ paused: !isPaused }) });
    } catch (error) {
      problem.textContent = /** @type {Error} */ (error).message;
    }
    isSending = false;
    setEnabled(button, true);
  }

  /**
   * @param {string | null} leader Only the leader knows why a change was refused.
   * @param {boolean} mayChange
   * @param {boolean} isAdmin
   */
  function show(leader, mayChange, isAdmin) {
    setEnabled(button, mayChange && !isSending);
    button.hidden = !isAdmin;
    const answers = app.nodes.answers.filter((status) => status.healing);
    const status = answers.find((answer) => answer.node === leader) ?? answers.at(0);
    element.hidden = !status;
    if (!status?.healing)
      return;
    const { paused, wantedVoters, waits, changes } = status.healing;
    // A failure is about the state in which the button was pressed.
    if (paused !== isPaused || (leader !== null && leader !== lastLeader))
      problem.textContent = '';
    [isPaused, lastLeader] = [paused, leader];
    button.textContent = paused ? 'Resume' : 'Pause';
    update(report, h('div', {},
      h('p', {}, `Self-healing is ${paused ? 'paused' : 'on'}. Wanted number of voters: ${wantedVoters}.`),
      ...[...waits, ...status.notices ?? []].map((wait) => h('p', {}, wait)),
      h('ul', {}, ...[...changes].reverse().map(({ epoch, reason }) => h('li', {}, `Configuration ${epoch}: ${reason}`)))));
  }

  return { element, show };
}
