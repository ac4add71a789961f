import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { commandOf, joinCommandOf } from '../../../../src/Paxos.Node/WebUi/changes.js';
import { ceilingOf, sumOf } from '../../../../src/Paxos.Node/WebUi/chart.js';
import { editable, withEdits } from '../../../../src/Paxos.Node/WebUi/edits.js';
import { mergeEvents } from '../../../../src/Paxos.Node/WebUi/events.js';
import { encodePath, preview, timeLeft, valueOf } from '../../../../src/Paxos.Node/WebUi/values.js';

test('A change has the same command', () => {
  assert.equal(commandOf('lead', 'b', '', 'http://127.0.0.1:8081'), 'paxos leader transfer b');
  assert.equal(commandOf('add', 'd', '10.0.0.4:4053', 'https://10.0.0.1:8080'), 'paxos members add d 10.0.0.4:4053 --endpoints https://10.0.0.1:8080');
});

test('The join command has the known addresses and a free id', () => {
  const members = [{ id: 'a', peerAddress: '10.0.0.1:4053' }, { id: 'b', peerAddress: '' }, { id: 'c', peerAddress: '10.0.0.3:4053' }];
  assert.equal(joinCommandOf('', '', members), 'paxos node --id d --bind HOST:PORT --http HOST:PORT --data DIR --members a=10.0.0.1:4053,c=10.0.0.3:4053 --join');
  assert.match(joinCommandOf('x', 'h:1', members), /--id x --bind h:1 /);
});

test('An edit keeps the byte order mark and the end of each line', () => {
  const mixed = '\uFEFFa\r\nb\nc\rd\r\n';
  assert.equal(editable(mixed), 'a\nb\nc\nd\n');
  for (const [original, edited, expected] of [
    [mixed, 'a\nb\nc\nd\n', mixed],
    [mixed, 'A\nb\nc\nD\n', '\uFEFFA\r\nb\nc\rD\r\n'],
    [mixed, 'a\nc\nd\n', '\uFEFFa\r\nc\rd\r\n'],
    [mixed, 'new\na\nB\nc\nd\ne', '\uFEFFnew\r\na\r\nB\nc\rd\r\ne'],
    ['a\r\nb', 'a\nb\nc\n', 'a\r\nb\r\nc\r\n'],
    ['', 'a\nb', 'a\nb'],
  ])
    assert.equal(withEdits(original, edited), expected);
});

test('A name that the browser would resolve to another one is refused', () => {
  assert.throws(() => encodePath('a/../b'), /segment/);
});

test('An event that several nodes have logged appears once, with its reason', () => {
  const line = (/** @type {number} */ at, /** @type {string} */ text) => ({ at, level: /** @type {const} */ ('info'), text });
  const merged = mergeEvents(new Map([
    ['a', [line(1000, 'Group default: b leads, ballot 2.b.'), line(90_000, 'Group default: b leads, ballot 2.b.')]],
    ['b', [line(1010, 'Group default: b leads, ballot 2.b, because c is not heard.')]],
  ]));
  assert.deepEqual(merged.map((event) => [event.text, event.nodes]), [
    ['Group default: b leads, ballot 2.b.', ['a']],
    ['Group default: b leads, ballot 2.b, because c is not heard.', ['a', 'b']],
  ]);
});

test('Nodes that have waited for different times have logged the same event', () => {
  const silent = (/** @type {number} */ seconds) => [{ at: seconds, level: /** @type {const} */ ('warning'), text: `Node c is silent: nothing has been heard from it for ${seconds} s. It was tried at c:4053: no answer.` }];
  assert.equal(mergeEvents(new Map([['a', silent(2)], ['b', silent(3)]])).length, 1);
});

test('The calls of all nodes are added up, and the longest latency counts', () => {
  const now = 1_000_000;
  const sample = { at: now - 4500, writes: 10, reads: 1, medianMs: 1, slowestMs: 5 };
  const points = sumOf([[sample, { ...sample, at: sample.at + 100, writes: 20 }], [{ ...sample, slowestMs: 9 }, { ...sample, at: now - 500_000 }]], now);
  const busy = points.filter((point) => point.writes > 0);
  assert.deepEqual(busy.map(({ writes, reads, slowestMs }) => ({ writes, reads, slowestMs })), [{ writes: 25, reads: 2, slowestMs: 9 }]);
  assert.deepEqual([0, 1, 1.5, 21, 500, 501].map(ceilingOf), [1, 1, 2, 50, 500, 1000]);
});

test('Values are text if they can be', () => {
  assert.deepEqual(valueOf(btoa('\xc3\xa9\n1')), { text: 'é\n1', bytes: 4 });
  assert.deepEqual(valueOf(btoa('\xff')), { text: null, bytes: 1 });
  assert.equal(preview({ text: 'a\n b', bytes: 4 }), 'a b');
  assert.equal(encodePath('a b/ü?'), 'a%20b/%C3%BC%3F');
});

test('Text has enough contrast on every ground, in light and in dark', () => {
  const css = readFileSync(new URL('../../../../src/Paxos.Node/WebUi/style.css', import.meta.url), 'utf8');
  const [light, dark] = [...css.matchAll(/:root \{([^}]*)\}/g)].map(([, block]) => Object.fromEntries(
    [...block.matchAll(/--([a-z-]+): (#[0-9a-f]{6})/g)].map(([, name, colour]) => [name, colour])));
  const luminance = (/** @type {string} */ colour) => [1, 3, 5]
    .map((i) => parseInt(colour.slice(i, i + 2), 16) / 255)
    .map((part) => part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4)
    .reduce((sum, part, i) => sum + part * [0.2126, 0.7152, 0.0722][i], 0);
  const pairs = [
    ...['text', 'muted', 'accent', 'good', 'warn', 'bad'].flatMap((text) => [[text, 'ground'], [text, 'surface']]),
    ['on-accent', 'accent'], ['text', 'good-soft'], ['text', 'warn-soft'], ['text', 'bad-soft'], ['text', 'accent-soft'],
  ];
  for (const colours of [light, dark]) {
    for (const [text, ground] of pairs) {
      const [low, high] = [luminance(colours[text]), luminance(colours[ground])].sort((one, other) => one - other);
      const contrast = (high + 0.05) / (low + 0.05);
      assert.ok(contrast >= 4.5, `${text} on ${ground} has a contrast of only ${contrast.toFixed(1)}`);
    }
  }
});

test('A remaining time has its two largest units, and is never negative', () => {
  assert.deepEqual([-5000, 1, 59_001, 299_000, 3_660_000, 90_000_000].map(timeLeft), ['0s', '1s', '1m 0s', '4m 59s', '1h 1m', '1d 1h']);
});
