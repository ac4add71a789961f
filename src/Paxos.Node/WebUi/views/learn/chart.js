import { svg } from '../../dom.js';

/** @import { Run } from './run.js' */

/** The height of a frame. */
const row = 24;
const head = 4;

/**
 * Draws the messages of a run. Each node has a line, and time runs downwards.
 * @param {Run} run
 * @param {number} until The last visible frame.
 * @param {number} width
 * @param {(at: number) => void} onSeek
 */
export function drawChart(run, until, width, onSeek) {
  const nodes = run.animation.nodes.map((node) => node.id);
  const height = head + (until + 1) * row + 8;
  /** @param {string} node */
  const x = (node) => (nodes.indexOf(node) + .5) * width / nodes.length;
  /** @param {number} at */
  const y = (at) => head + (at + .5) * row;
  return svg('svg', { class: 'chart', width, height, viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': 'All messages so far' },
    ...run.frames.slice(0, until + 1).map((frame, at) =>
      svg('rect', { class: `row${at === until ? ' now' : ''}`, x: 0, y: head + at * row, width, height: row, onclick: () => onSeek(at) },
        svg('title', {}, frame.sentences.join(' ')))),
    ...nodes.flatMap((node) => lane(run, node, until, x(node), y)),
    ...[...run.flights.values()].filter((flight) => flight.left <= until).map((flight) => arrow(run, flight, until, x, y)));
}

/**
 * @param {Run} run
 * @param {string} node
 * @param {number} until
 * @param {number} x
 * @param {(at: number) => number} y
 */
function lane(run, node, until, x, y) {
  /** @type {SVGElement[]} */
  const parts = [];
  for (let at = 0; at <= until; at++) {
    const now = run.scenes[at].nodes.get(node);
    const before = run.scenes[at - 1]?.nodes.get(node);
    parts.push(svg('line', { class: now?.isUp ? 'lane' : 'lane down', x1: x, x2: x, y1: y(at) - row / 2, y2: y(at) + row / 2 }));
    if (!now || !before || now === before)
      continue;
    if (now.isUp !== before.isUp)
      parts.push(svg('text', { class: now.isUp ? 'mark up' : 'mark down', x, y: y(at) + 5 }, now.isUp ? '↻' : '✗'));
    else if (JSON.stringify([now.disk, now.log.map((slot) => [slot.slot, slot.ballot])]) !== JSON.stringify([before.disk, before.log.map((slot) => [slot.slot, slot.ballot])]))
      parts.push(svg('rect', { class: 'mark disk', x: x - 4, y: y(at) - 4, width: 8, height: 8 }));
  }
  return parts;
}

/**
 * @param {Run} run
 * @param {{ message: import('./run.js').Message, left: number, ended?: number, isLost?: boolean }} flight
 * @param {number} until
 * @param {(node: string) => number} x
 * @param {(at: number) => number} y
 */
function arrow(run, { message, left, ended, isLost }, until, x, y) {
  const hasEnded = ended !== undefined && ended <= until;
  const end = hasEnded ? Math.max(ended, left + .4) : until + .4;
  const part = hasEnded && !isLost ? 1 : .5;
  const [x1, y1, y2] = [x(message.from), y(left), y(end)];
  const x2 = x1 + (x(message.to) - x1) * part;
  const title = svg('title', {}, `${message.text}, from ${message.from} to ${message.to}${hasEnded ? isLost ? ', lost' : '' : ', on its way'}`);
  const tone = run.toneOf(message.ballot);
  if (message.from === message.to)
    return svg('path', { class: `arrow own ${tone}`, d: `M${x1} ${y1} C${x1 + 16} ${y1}, ${x1 + 16} ${y2}, ${x1} ${y2}` }, title);
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const tip = [x2 - Math.cos(angle) * 4, y2 - Math.sin(angle) * 4];
  return svg('g', { class: `arrow ${tone}${hasEnded && isLost ? ' lost' : hasEnded ? '' : ' open'}` }, title,
    svg('line', { x1, y1, x2: tip[0], y2: tip[1] }),
    hasEnded && isLost
      ? svg('text', { class: 'mark down', x: x2, y: y2 + 5 }, '✗')
      : svg('path', { class: 'tip', d: `M0 0 L-8 -4 L-8 4 Z`, transform: `translate(${x2} ${y2}) rotate(${angle * 180 / Math.PI})` }));
}
