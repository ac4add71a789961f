/**
 * @typedef {{ x: number, y: number }} Point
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
 * @param {number} [turn] The number of other messages that wait on the same way.
 * @returns {Point}
 */
export function onTheWay(layout, from, to, part, turn = 0) {
  // A message of a node to itself waits above its card.
  if (from === to) {
    const center = layout.centers[from];
    return { x: center.x + turn % 3 * 20, y: center.y - layout.card.height / 2 * (part > 0 && part < 1 ? 1 : .4) };
  }
  const [a, b] = [edge(layout, from, to), edge(layout, to, from)];
  const [dx, dy] = [b.x - a.x, b.y - a.y];
  const length = Math.hypot(dx, dy) || 1;
  // On a phone, no message fits between two cards in one row. It moves along their lower edge, where it hides no ballot.
  if (Math.abs(dy) < 1 && length < minGap) {
    const [start, end] = [layout.centers[from], layout.centers[to]];
    return { x: start.x + (end.x - start.x) * (part * .6 - turn % 3 * .15), y: start.y + layout.card.height / 2 - 3 };
  }
  const aside = 11 + turn * 21;
  return { x: a.x + dx * part - dy / length * aside, y: a.y + dy * part + dx / length * aside };
}
