/** @import { Sample } from './nodes.js' */
import { h, svg } from './dom.js';

/** @typedef {{ at: number, writes: number, reads: number, medianMs: number | null, slowestMs: number | null }} Point */
/** @typedef {{ name: string, style: string, value: (point: Point) => number | null }} Line */

const stepMs = 2000;
const spanMs = 5 * 60_000;
const [width, height] = [560, 120];

/**
 * Adds up the calls of all nodes. If at most 1 % of the calls of each node were slower than a time, the same is true of all calls. So the
 * longest of these times is the right one for the cluster.
 * @param {Sample[][]} nodes
 * @param {number} now
 * @returns {Point[]} The oldest first.
 */
export function sumOf(nodes, now) {
  // The last two steps are not complete yet.
  const first = Math.floor(now / stepMs) - spanMs / stepMs - 1;
  /** @type {Point[]} */
  const points = Array.from({ length: spanMs / stepMs }, (_, i) => ({ at: (first + i) * stepMs, writes: 0, reads: 0, medianMs: null, slowestMs: null }));
  for (const samples of nodes) {
    /** @type {Sample[][]} */
    const steps = points.map(() => []);
    for (const sample of samples)
      steps[Math.floor(sample.at / stepMs) - first]?.push(sample);
    steps.forEach((during, i) => {
      for (const sample of during) {
        points[i].writes += sample.writes / during.length;
        points[i].reads += sample.reads / during.length;
        points[i].medianMs = longer(points[i].medianMs, sample.medianMs);
        points[i].slowestMs = longer(points[i].slowestMs, sample.slowestMs);
      }
    });
  }
  return points;
}

/**
 * Draws lines over the last minutes.
 * @param {string} title
 * @param {string} unit Follows a value in the legend.
 * @param {string} axis The label of the vertical axis.
 * @param {Point[]} points
 * @param {Line[]} lines
 */
export function chart(title, unit, axis, points, lines) {
  const top = ceilingOf(Math.max(0, ...points.flatMap((point) => lines.map((line) => line.value(point) ?? 0))));
  const x = (/** @type {number} */ i) => i / (points.length - 1) * width;
  const y = (/** @type {number} */ value) => height - value / top * height;
  const now = points.at(-1);
  return h('figure', { class: 'chart' },
    h('figcaption', {},
      h('h2', {}, title),
      ...lines.map((line) => h('span', { class: `key ${line.style}` }, line.name, ' ', h('b', {}, now ? format(line.value(now)) : '–'), ` ${unit}`))),
    h('div', { class: 'plot' },
      h('p', { class: 'axis-name' }, axis),
      h('p', { class: 'axis vertical' }, ...[top, top / 2, 0].map((value) => h('span', {}, format(value)))),
      svg('svg', { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title}, in the last five minutes` },
        svg('path', { class: 'grid', d: `M0 ${height / 2}H${width}M0 0H${width}M0 0V${height}H${width}` }),
        ...lines.map((line) => svg('path', { class: `line ${line.style}`, d: pathOf(points.map((point) => line.value(point)), x, y) }))),
      h('p', { class: 'axis horizontal' }, ...[5, 4, 3, 2, 1, 0].map((minutes) => h('span', {}, minutes))),
      h('p', { class: 'axis-name horizontal' }, 'minutes ago')));
}

/** @param {number | null} value */
export function format(value) {
  if (value === null)
    return '–';
  return value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 1 : 0 });
}

/**
 * A gap in the values is a gap in the line.
 * @param {(number | null)[]} values
 * @param {(i: number) => number} x
 * @param {(value: number) => number} y
 */
function pathOf(values, x, y) {
  let path = '';
  values.forEach((value, i) => {
    if (value === null)
      return;
    const isFirst = i === 0 || values[i - 1] === null;
    path += `${isFirst ? 'M' : 'L'}${x(i).toFixed(1)} ${y(value).toFixed(1)}`;
    // A single value would be invisible.
    if (isFirst && (values[i + 1] ?? null) === null)
      path += 'h2';
  });
  return path;
}

/**
 * Returns the next 1, 2 or 5 with zeros.
 * @param {number} value
 */
export function ceilingOf(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(value, 1)));
  return power * (/** @type {number} */ ([1, 2, 5, 10].find((step) => value <= step * power)));
}

/**
 * @param {number | null} one
 * @param {number | null} other
 */
function longer(one, other) {
  return one === null ? other : other === null ? one : Math.max(one, other);
}
