import { svg } from '../../dom.js';

/** @import { Message, Run } from './run.js' */

/** @typedef {{ message: Message, left: number, hasEnded: boolean, isLost: boolean, x1: number, y1: number, x2: number, y2: number }} Arrow */

/** The height of a frame. */
const row = 32;
const head = 4;

/** The size of a letter in the name of an arrow. */
const letter = { width: 6.6, height: 12 };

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
  const arrows = [...run.flights.values()].filter((flight) => flight.left <= until).map((flight) => arrowOf(flight, until, x, y));
  return svg('svg', { class: 'chart', width, height, viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': 'All messages so far' },
    ...run.frames.slice(0, until + 1).map((frame, at) =>
      svg('rect', { class: `row${at === until ? ' now' : ''}`, x: 0, y: head + at * row, width, height: row, onclick: () => onSeek(at) },
        svg('title', {}, frame.sentences.join(' ')))),
    ...nodes.flatMap((node) => lane(run, node, until, x(node), y)),
    ...arrows.map((arrow) => drawArrow(run, arrow)),
    ...namesOf(arrows, width).map((name) => svg('text', { class: `name ${run.toneOf(name.message.ballot)}`, x: name.x, y: name.y + 4 }, name.message.label)));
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
 * @param {{ message: Message, left: number, ended?: number, isLost?: boolean }} flight
 * @param {number} until
 * @param {(node: string) => number} x
 * @param {(at: number) => number} y
 * @returns {Arrow}
 */
function arrowOf({ message, left, ended, isLost = false }, until, x, y) {
  const hasEnded = ended !== undefined && ended <= until;
  const end = hasEnded ? Math.max(ended, left + .4) : until + .4;
  const part = hasEnded && !isLost ? 1 : .5;
  const [x1, y1, y2] = [x(message.from), y(left), y(end)];
  return { message, left, hasEnded, isLost, x1, y1, x2: x1 + (x(message.to) - x1) * part, y2 };
}

/**
 * Places the names of the arrows. Messages of one kind that leave in the same frame share a name, which stands on the longest arrow.
 * @param {Arrow[]} arrows
 * @param {number} width
 */
export function namesOf(arrows, width) {
  const lengthOf = (/** @type {Arrow} */ arrow) => Math.abs(arrow.x2 - arrow.x1);
  /** @type {Map<string, Arrow>} */
  const longest = new Map();
  for (const arrow of arrows) {
    const key = `${arrow.left} ${arrow.message.label}`;
    const other = longest.get(key);
    if (!other || lengthOf(arrow) > lengthOf(other))
      longest.set(key, arrow);
  }
  /** @type {{ message: Message, x: number, y: number, half: number }[]} */
  const names = [];
  for (const { message, x1, y1, x2, y2 } of longest.values()) {
    const half = message.label.length * letter.width / 2;
    const aside = message.from === message.to ? half + 16 : 0;
    const places = [-7, 7, -19, 19].flatMap((lift) => [.7, .3, .5].map((part) => ({
      message, half, x: Math.max(half, Math.min(width - half, x1 + (x2 - x1) * part + aside)), y: y1 + (y2 - y1) * part + lift,
    })));
    names.push(places.find((place) => names.every((name) =>
      Math.abs(name.y - place.y) >= letter.height || Math.abs(name.x - place.x) >= name.half + half)) ?? places[0]);
  }
  return names;
}

/**
 * @param {Run} run
 * @param {Arrow} arrow
 */
function drawArrow(run, { message, hasEnded, isLost, x1, y1, x2, y2 }) {
  const title = svg('title', {}, `${message.text}, from ${message.from} to ${message.to}${hasEnded ? isLost ? ', lost' : '' : ', on its way'}`);
  const tone = run.toneOf(message.ballot);
  const cross = (/** @type {number} */ x) => hasEnded && isLost && svg('text', { class: 'mark down', x, y: y2 + 5 }, '✗');
  if (message.from === message.to) {
    return svg('g', { class: `arrow own ${tone}${hasEnded && isLost ? ' lost' : ''}` }, title,
      svg('path', { d: `M${x1} ${y1} C${x1 + 16} ${y1}, ${x1 + 16} ${y2}, ${x1} ${y2}` }), cross(x1 + 12));
  }
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const tip = [x2 - Math.cos(angle) * 4, y2 - Math.sin(angle) * 4];
  return svg('g', { class: `arrow ${tone}${hasEnded && isLost ? ' lost' : hasEnded ? '' : ' open'}` }, title,
    svg('line', { x1, y1, x2: tip[0], y2: tip[1] }),
    cross(x2) || svg('path', { class: 'tip', d: `M0 0 L-8 -4 L-8 4 Z`, transform: `translate(${x2} ${y2}) rotate(${angle * 180 / Math.PI})` }));
}
