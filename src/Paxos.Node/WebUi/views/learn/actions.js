import { h } from '../../dom.js';

/** @import { Animation, Message, Picture } from './run.js' */

/**
 * What a visitor can do. Each action is a line of a scenario file, which the server plays.
 * @typedef {{ text: string, line: string }} Action
 */

/**
 * @param {Message} message
 * @param {Message[]} inFlight All messages on their way, the oldest first.
 * @param {boolean} isDelayed
 * @returns {Action[]}
 */
export function actionsOnMessage(message, inFlight, isDelayed) {
  const place = inFlight.filter(({ selector }) => selector === message.selector).indexOf(message) + 1;
  const selector = place > 1 ? `${message.selector} ${place}` : message.selector;
  return [
    { text: 'Lose it', line: `drop ${selector}` },
    ...isDelayed ? [] : [{ text: 'Hold it back', line: `delay ${selector}` }],
    { text: 'Let it arrive now', line: `deliver ${selector}` },
    { text: 'Deliver it twice', line: `duplicate ${selector}` },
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
 * Returns why a line of a scenario cannot carry this value unchanged, or an empty text.
 * @param {string} value
 */
export function problemOfValue(value) {
  if (value.trim() === '')
    return 'Enter a value.';
  return /(^|\s)#/.test(value) ? 'No word may begin with #, because that begins a comment in a scenario.' : '';
}

/**
 * A form that asks a node for a value.
 * @param {Picture} node
 * @param {Animation} animation
 * @param {(line: string) => void} act
 * @param {string} [typed] What the visitor has typed so far.
 */
export function valueForm(node, animation, act, typed) {
  const isLog = animation.protocol !== undefined;
  const value = h('input', {
    value: typed ?? (isLog ? 'color=red' : 'red'),
    size: 10,
    maxlength: 60,
    'aria-label': isLog ? 'Command' : 'Value',
    oninput: () => value.setCustomValidity(''),
  });
  return h('form', {
    class: 'propose',
    onsubmit: (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      value.setCustomValidity(problemOfValue(value.value));
      if (value.reportValidity())
        act(`${isLog ? 'submit' : 'decide'} ${node.id} ${value.value.trim()}`);
    },
  }, value, h('button', {}, isLog ? 'Send this command' : 'Propose this value'));
}
