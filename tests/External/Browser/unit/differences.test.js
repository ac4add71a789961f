import assert from 'node:assert/strict';
import test from 'node:test';
import { differencesOf } from '../../../../src/Paxos.Node/WebUi/differences.js';
import { withPaste } from '../../../../src/Paxos.Node/WebUi/edits.js';

const long = Array.from({ length: 500 }, (_, i) => `line ${i}\n`).join('');

test('The differences of two texts are only the changed places', () => {
  for (const [old, now, expected] of [
    ['same', 'same', ''],
    ['', 'new', '>new'],
    ['old', '', 'old>'],
    [`${long}a`, `${long}b`, 'a>b'],
    [`a${long}b`, `c${long}d`, 'a>c b>d'],
    [long, long.replace('line 7\n', 'LINE 7\n').replace('line 400', 'line 400!'), 'line>LINE >!'],
    ['x'.repeat(700), `${'x'.repeat(700)}y`, '>y'],
    ['a\r\nb', 'a\nb', '\r>'],
    [`a${long}b${long}c`, `A${long}B${long}C`, 'a>A b>B c>C'],
    ['x😀', 'y😀', 'x>y'],
    ['a😀b', 'a😁b', '😀>😁'],
    ['a𐀀b', 'a😀b', '𐀀>😀'],
  ])
    assert.equal(differencesOf(old, now).map(({ removed, added }) => `${removed}>${added}`).join(' '), expected);
});

test('A paste replaces the selection, in which CRLF counts as one character', () => {
  assert.equal(withPaste('a\r\nb\r\nc', 2, 3, 'x\ny'), 'a\r\nx\ny\r\nc');
  assert.equal(withPaste('', 0, 0, 'x\r\n'), 'x\r\n');
});
