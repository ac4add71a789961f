import assert from 'node:assert/strict';
import test from 'node:test';
import { changesBetween, readablePrefixes } from '../../../../src/Paxos.Node/WebUi/lists.js';
import { isResultOf, remainingMs } from '../../../../src/Paxos.Node/WebUi/store.js';
import { ttlOf } from '../../../../src/Paxos.Node/WebUi/values.js';

test('A list offers the prefixes that the user may read in it', () => {
  const user = (/** @type {string[]} */ ...read) => ({ name: 'shop', read, write: [], admin: [] });
  /** @type {[Parameters<typeof readablePrefixes>[0], string | null, string[]][]} */
  const cases = [
    [undefined, 'lock/', ['']],
    [undefined, null, ['']],
    [user('lock/shop/', 'shop/'), '', ['lock/shop/', 'shop/']],
    [user('lock/shop/', 'shop/'), 'lock/', ['shop/']],
    [user('lock/inv', 'lock/shop*'), 'lock/', ['inv', 'shop']],
    [user('lo*'), 'lock/', ['']],
    [user('lock'), 'lock/', ['']],
    [user('lo'), 'lock/', []],
    [user('shop/'), 'lease/', []],
    [user(''), null, []],
    [{ ...user(''), admin: [''] }, null, ['']],
  ];
  for (const [who, folder, expected] of cases)
    assert.deepEqual(readablePrefixes(who, folder), expected);
});

test('A key that only moves between pages is no change', () => {
  /** @param {string} text Keys with their versions. A final + says that more pages follow. */
  function page(text) {
    const items = [...text.matchAll(/(\S)(\d)/gu)].map(([, key, version]) => ({ key, version: Number(version), value: '' }));
    return { items, next: text.endsWith('+') ? items[items.length - 1].key : null };
  }
  for (const [before, now, expected] of [
    ['a1 b1', 'a1 b1', ''],
    ['a1 b1', 'a2 c3', '-b +a +c'],
    ['a1 b1 +', 'b1 c1 +', '-a'],
    ['b1 c1 +', 'a2 b1 +', '+a'],
    ['a1 b1 +', '', '-a -b'],
    ['a1 \uFFFD1 +', '\uFFFD1 😀1 +', '-a'],
  ])
    assert.equal(changesBetween(page(before), page(now)).map(({ key, item }) => (item ? '+' : '-') + key).join(' '), expected);
});

test('A time to live may be typed as the page shows it', () => {
  assert.deepEqual(['1h 59m', ' 2h ', '60', '1 5', ' Never', ''].map(ttlOf), ['1h59m', '2h', '60', '1 5', '', '']);
});

test('A deadline that has passed leaves a time to live that a node accepts', () => {
  assert.deepEqual([-5000, 0, 1, 1000, 1500].map((left) => remainingMs(9000 + left, 9000)), [1000, 1000, 1000, 1000, 1500]);
});

test('A register is the result of a save only if it has its bytes and its kind of end', () => {
  const bytes = Uint8Array.of(1, 2);
  /** @type {[object, string, boolean][]} */
  const cases = [
    [{}, '', true],
    [{ expiresAt: 5, session: 7 }, 'ttl=1h&session=7', true],
    [{ version: 0 }, '', false],
    [{ bytes: Uint8Array.of(1) }, '', false],
    [{ bytes: Uint8Array.of(1, 3) }, '', false],
    [{}, 'ttl=1h', false],
    [{ expiresAt: 5 }, '', false],
    [{ session: 8 }, 'session=7', false],
  ];
  for (const [stored, query, expected] of cases)
    assert.equal(isResultOf({ key: 'a', version: 1, bytes, ...stored }, { bytes, query }), expected);
});
