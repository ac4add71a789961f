/** @import { App } from '../app.js' */
import { h, update } from '../dom.js';

/**
 * Builds the panel of self-healing. It is hidden while no node has self-healing on.
 * @param {App} app
 * @returns {{ element: HTMLElement, show: (leader: string | null, mayChange: boolean) => void }}
 */
export function healingPanel(app) {
  let isPaused = false;
  let isSending = false;
  const report = h('div');
  const problem = h('p', { class: 'problem', role: 'alert' });
  const button = h('button', { onclick: toggle });
  const element = h('section', { class: 'panel', id: 'healing' }, h('h2', {}, 'Self-healing'), report, problem, button);
  element.hidden = true;

  async function toggle() {
    button.disabled = isSending = true;
    problem.textContent = '';
    try {
      await app.api('/v1/healing', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ paused: !isPaused }) });
    } catch (error) {
      problem.textContent = /** @type {Error} */ (error).message;
    }
    button.disabled = isSending = false;
  }

  /**
   * @param {string | null} leader Only the leader knows why a change was refused.
   * @param {boolean} mayChange
   */
  function show(leader, mayChange) {
    button.disabled = isSending || !mayChange;
    const answers = app.nodes.answers.filter((status) => status.healing);
    const status = answers.find((answer) => answer.node === leader) ?? answers.at(0);
    element.hidden = !status;
    if (!status?.healing)
      return;
    const { paused, wantedVoters, waits, changes } = status.healing;
    // A failure is about the state in which the button was pressed.
    if (paused !== isPaused)
      problem.textContent = '';
    isPaused = paused;
    button.textContent = paused ? 'Resume' : 'Pause';
    update(report, h('div', {},
      h('p', {}, `Self-healing is ${paused ? 'paused' : 'on'}. Wanted number of voters: ${wantedVoters}.`),
      ...[...waits, ...status.notices ?? []].map((wait) => h('p', {}, wait)),
      h('ul', {}, ...[...changes].reverse().map(({ epoch, reason }) => h('li', {}, `Configuration ${epoch}: ${reason}`)))));
  }

  return { element, show };
}
