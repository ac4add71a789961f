/** @import { Register } from '../store.js' */
import { differencesOf } from '../differences.js';
import { h } from '../dom.js';
import { areEqual } from '../store.js';
import { textOf, timeLeft } from '../values.js';

const maxPlaces = 20;

/** Two reads of one deadline differ by their latencies. */
const sameDeadlineMs = 2000;

/**
 * Says how two versions of a register differ in their time to live and their session.
 * @param {Register} old The register that the visitor has begun with.
 * @param {Register} now
 * @returns {HTMLElement[]}
 */
export function lifetimeChangesOf(old, now) {
  const isSameDeadline = old.expiresAt === now.expiresAt || Math.abs((old.expiresAt ?? NaN) - (now.expiresAt ?? NaN)) < sameDeadlineMs;
  const sentences = [
    !isSameDeadline && (now.expiresAt === undefined ? 'It has no time to live any more.'
      : `Its time to live is ${timeLeft(now.expiresAt - Date.now())} now.`),
    old.session !== now.session && (now.session === undefined ? `It does not end with session ${old.session} any more.`
      : `It ends with session ${now.session} now.`),
  ];
  return sentences.flatMap((sentence) => sentence ? h('p', {}, sentence) : []);
}

/**
 * Shows where the values of two versions of a register differ.
 * @param {Register} old
 * @param {Register} now
 */
export function valueChangesOf(old, now) {
  const [before, after] = [textOf(old.bytes), textOf(now.bytes)];
  if (areEqual(old.bytes, now.bytes))
    return [h('p', {}, old.version ? 'Its value is unchanged.' : 'Its value is empty.')];
  if (after === null)
    return [h('p', {}, `Its value is now ${now.bytes.length} bytes that are not text.`)];
  const places = differencesOf(before ?? '', after);
  return [
    h('p', {}, old.version ? 'Its value has changed here:' : 'Its value is:'),
    h('div', { class: 'differences' }, ...places.slice(0, maxPlaces).map(({ before, removed, added, after }) =>
      h('pre', {}, before, removed && h('del', {}, visible(removed)), added && h('ins', {}, visible(added)), after))),
    ...places.length > maxPlaces ? [h('p', { class: 'muted' }, `… and at ${places.length - maxPlaces} more places`)] : [],
  ];
}

/** @param {string} text */
const visible = (text) => text.replaceAll('\r', '\\r').replaceAll('\n', '↵\n');
