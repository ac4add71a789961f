import { h } from '../../dom.js';

/** @import { Animation, Message, Picture } from './run.js' */

/**
 * What a visitor can do. Each action is a line of a scenario file, which the server plays.
 * @typedef {{ text: string, line: string }} Action
 */

/**
 * @param {Message} message
 * @param {boolean} isDelayed
 * @returns {Action[]}
 */
export function actionsOnMessage(message, isDelayed) {
  return [
    { text: 'Lose it', line: `drop ${message.selector}` },
    ...isDelayed ? [] : [{ text: 'Hold it back', line: `delay ${message.selector}` }],
    { text: 'Let it arrive now', line: `deliver ${message.selector}` },
    { text: 'Deliver it twice', line: `duplicate ${message.selector}` },
  ];
}

/**
 * Two protocols send different messages, so an action on both is about a whole connection.
 * @param {Message} message
 * @returns {Action[]}
 */
export function actionsOnConnection({ from, to }) {
  return [
    { text: `Lose all messages from ${from} to ${to}`, line: `drop * ${from}->${to}` },
    { text: `Hold back all messages from ${from} to ${to}`, line: `delay * ${from}->${to}` },
  ];
}

/**
 * @param {Picture} node
 * @param {Animation} animation
 * @returns {Action[]}
 */
export function actionsOnNode(node, animation) {
  if (!node.isUp)
    return [{ text: 'Restart it', line: `restart ${node.id}` }];
  const crash = { text: 'Crash it', line: `crash ${node.id}` };
  if (!animation.protocol)
    return [crash, { text: 'Ask it what is chosen', line: `read ${node.id}` }];
  const others = animation.nodes.map((other) => other.id).filter((id) => id !== node.id);
  return [
    crash,
    { text: 'Cut its connections', line: `cut ${[node.id, ...others].join(' ')}` },
    { text: 'Repair all connections', line: 'heal' },
  ];
}

/**
 * A form that asks a node for a value.
 * @param {Picture} node
 * @param {Animation} animation
 * @param {(line: string) => void} act
 */
export function valueForm(node, animation, act) {
  const isLog = animation.protocol !== undefined;
  const value = h('input', { value: isLog ? 'color=red' : 'red', size: 10, maxlength: 60, required: true, 'aria-label': isLog ? 'Command' : 'Value' });
  return h('form', {
    class: 'propose',
    onsubmit: (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      act(`${isLog ? 'submit' : 'decide'} ${node.id} ${value.value.trim()}`);
    },
  }, value, h('button', {}, isLog ? 'Send this command' : 'Propose this value'));
}
