/**
 * @typedef {{ x: number, y: number }} Point
 * @typedef {Point & { width: number, height: number }} Box The point is its center.
 * @typedef {{ width: number, height: number, card: { width: number, height: number }, centers: Point[] }} Layout
 */

const margin = 8;

/** A message needs this much room between two cards. */
const minGap = 40;

/**
 * Places the nodes on a ring. The first one is at the top.
 * @param {number} width The width of the stage.
 * @param {number} count
 * @param {number} cardHeight
 * @returns {Layout}
 */
export function layOut(width, count, cardHeight) {
  const perRow = count <= 3 ? (width < 500 ? 2.04 : 2.3) : count <= 5 ? 3.1 : 3.9;
  const card = { width: Math.round(Math.min(count <= 3 ? 216 : 190, width / perRow - margin)), height: cardHeight };
  const rows = count <= 3 ? 2 : count <= 5 ? 3 : 4;
  const gap = width < 500 ? 64 : 80;
  const height = rows * cardHeight + (rows - 1) * gap + 2 * margin;
  const [rx, ry] = [(width - card.width) / 2 - margin, (height - cardHeight) / 2 - margin];
  const ring = Array.from({ length: count }, (_, i) => {
    const angle = 2 * Math.PI * i / count - Math.PI / 2;
    return { x: Math.cos(angle), y: Math.sin(angle) };
  });
  // A ring of three or five nodes does not reach its lower edge.
  const [top, bottom] = [Math.min(...ring.map((at) => at.y)), Math.max(...ring.map((at) => at.y))];
  const side = Math.max(...ring.map((at) => Math.abs(at.x))) || 1;
  return {
    width,
    height,
    card,
    centers: ring.map((at) => ({
      x: width / 2 + at.x / side * rx,
      y: count === 1 ? height / 2 : height / 2 - ry + 2 * ry * (at.y - top) / (bottom - top),
    })),
  };
}

/**
 * Returns where the line from one card to another leaves the first card.
 * @param {Layout} layout
 * @param {number} from
 * @param {number} to
 * @returns {Point}
 */
export function edge(layout, from, to) {
  const [a, b] = [layout.centers[from], layout.centers[to]];
  const [dx, dy] = [b.x - a.x, b.y - a.y];
  const scale = Math.min(layout.card.width / 2 / Math.abs(dx || 1e-9), layout.card.height / 2 / Math.abs(dy || 1e-9), 1);
  return { x: a.x + dx * scale, y: a.y + dy * scale };
}

/**
 * Returns a point on the way of a message. Messages in opposite directions keep to their own side.
 * @param {Layout} layout
 * @param {number} from
 * @param {number} to
 * @param {number} part 0: at the sender. 1: at the receiver.
 * @returns {Point}
 */
export function onTheWay(layout, from, to, part) {
  // A message of a node to itself waits above its card.
  if (from === to) {
    const center = layout.centers[from];
    return { x: center.x, y: center.y - layout.card.height / 2 * (part > 0 && part < 1 ? 1 : .4) };
  }
  const [a, b] = [edge(layout, from, to), edge(layout, to, from)];
  const [dx, dy] = [b.x - a.x, b.y - a.y];
  const length = Math.hypot(dx, dy) || 1;
  // On a phone, no message fits between two cards in one row. It moves along their lower edge, where it hides no ballot.
  if (Math.abs(dy) < 1 && length < minGap) {
    const [start, end] = [layout.centers[from], layout.centers[to]];
    return { x: start.x + (end.x - start.x) * part * .6, y: start.y + layout.card.height / 2 - 3 };
  }
  const aside = 11;
  return { x: a.x + dx * part - dy / length * aside, y: a.y + dy * part + dx / length * aside };
}

/** The height of the strip of a card that has the node's name. */
const nameHeight = 28;

/** A message moves this many pixels further to avoid lying wholly on a card. */
const detour = 90;

/** The distance between the places that are tried. */
const grid = 6;

/**
 * Returns the area that two boxes share.
 * @param {Box} a
 * @param {Box} b
 */
export function overlap(a, b) {
  const along = (/** @type {number} */ distance, /** @type {number} */ one, /** @type {number} */ other) =>
    Math.max(0, Math.min((one + other) / 2 - Math.abs(distance), one, other));
  return along(a.x - b.x, a.width, b.width) * along(a.y - b.y, a.height, b.height);
}

/**
 * Moves each message to the nearest place on the stage at which it covers no name and no earlier message. If the stage is full, it stays.
 * @param {Layout} layout
 * @param {(Box & { isOwn?: boolean })[]} messages isOwn: a node sends it to itself. It covers no part of a card.
 * @returns {Box[]}
 */
export function spread(layout, messages) {
  const cards = layout.centers.map((center) => ({ ...center, ...layout.card }));
  const taken = cards.map((card) => ({ ...card, y: card.y - (card.height - nameHeight) / 2, height: nameHeight }));
  return messages.map((wanted) => {
    let [best, lowest] = [wanted, Infinity];
    const box = { ...wanted };
    const forbidden = wanted.isOwn ? [...taken, ...cards] : taken;
    for (box.y = box.height / 2; box.y <= layout.height - box.height / 2; box.y += grid) {
      for (box.x = box.width / 2; box.x <= layout.width - box.width / 2; box.x += grid) {
        const distance = Math.hypot(box.x - wanted.x, box.y - wanted.y);
        if (distance >= lowest || forbidden.some((other) => overlap(box, other) > 0))
          continue;
        const cost = distance + detour * cards.reduce((sum, card) => sum + overlap(box, card), 0) / (box.width * box.height);
        if (cost < lowest)
          [best, lowest] = [{ ...box }, cost];
      }
    }
    taken.push(best);
    return best;
  });
}
