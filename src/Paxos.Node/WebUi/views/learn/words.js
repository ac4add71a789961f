import { h, svg } from '../../dom.js';

/** @import { Fact } from './run.js' */
/** @import { Run } from './run.js' */

const colours = new Set(['blue', 'green', 'red', 'yellow', 'orange', 'purple', 'pink', 'black', 'white', 'brown', 'gray', 'teal']);

/**
 * Returns a value. If it is the name of a colour, a dot shows the colour.
 * @param {string} value For example `blue`, or `color=blue`.
 */
export function valueChip(value) {
  const colour = /** @type {string} */ (value.split(/[=: ]/).at(-1));
  const dot = colours.has(colour) && h('i', { class: 'dot' });
  if (dot)
    dot.style.background = colour;
  return h('span', { class: 'value' }, dot, value);
}

/**
 * Returns a sentence in which ballots and colours look as on the stage.
 * @param {Run} run
 * @param {string} text
 */
export function sentence(run, text) {
  return h('p', {}, ...text.split(/(\d[\d:]*\.[\w-]+|\b[a-z]+\b)/).map((part) =>
    colours.has(part) ? valueChip(part) : part.includes('.') && run.isBallot(part) ? ballotChip(run, part) : part));
}

/**
 * Returns a ballot or a term in its colour.
 * @param {Run} run
 * @param {string} ballot
 */
export function ballotChip(run, ballot) {
  return h('span', { class: `ballot ${run.toneOf(ballot)}` }, ballot);
}

/**
 * @param {Run} run
 * @param {Fact} fact
 */
export function factLine(run, fact) {
  return h('li', { class: fact.name.replaceAll(' ', '-') },
    h('span', { class: 'what' }, fact.name), ' ',
    fact.value !== undefined && valueChip(fact.value), fact.value !== undefined && fact.ballot !== undefined && ' ',
    fact.ballot !== undefined && ballotChip(run, fact.ballot));
}

/** The pictures on the buttons of the player. */
const icons = {
  first: 'M3 3v10M13 3 6 8l7 5z',
  back: 'M11 3 4 8l7 5z',
  next: 'M5 3l7 5-7 5z',
};

/** @param {keyof typeof icons} name */
export function buttonIcon(name) {
  return svg('svg', { class: 'button-icon', viewBox: '0 0 16 16', 'aria-hidden': 'true' }, svg('path', { d: icons[name] }));
}

export function diskIcon() {
  return svg('svg', { class: 'icon', viewBox: '0 0 16 16', 'aria-hidden': 'true' },
    svg('path', { d: 'M2 4v8c0 1.4 2.7 2.5 6 2.5s6-1.1 6-2.5V4' }),
    svg('ellipse', { cx: 8, cy: 4, rx: 6, ry: 2.5 }));
}
