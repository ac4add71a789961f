/** @import { Animation, Frame } from '../../../../src/Paxos.Node/WebUi/views/learn/run.js' */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import test from 'node:test';
import { actionsOnMessage, problemOfValue } from '../../../../src/Paxos.Node/WebUi/views/learn/actions.js';
import { edge, layOut, onTheWay, overlap, spread } from '../../../../src/Paxos.Node/WebUi/views/learn/geometry.js';
import { byTopic, playgrounds } from '../../../../src/Paxos.Node/WebUi/views/learn/lessons.js';
import { branchOf, introductionOf, parsePlace, Run, textUntil, together, withoutIdleEnd, writePlace } from '../../../../src/Paxos.Node/WebUi/views/learn/run.js';

/**
 * An animation with a frame for each of these steps.
 * @param {(Partial<Frame> & { step: number, line: string })[]} frames
 * @returns {Animation}
 */
const animationOf = (frames) => ({
  title: '',
  introduction: [],
  nodes: [{ id: 'a', votes: true }, { id: 'b', votes: true }],
  steps: frames.filter((frame, at) => frame.step > 0 && frames[at + 1]?.step !== frame.step).map((frame) => frame.line),
  frames: frames.map((frame) => (
    { comments: [], sentences: [], arrived: [], lost: [], delayed: [], sent: [], nodes: [], majority: [], cut: [], isIdle: false, ...frame })),
});

/** @param {number} id */
const message = (id, ballot = '1.a') => ({ id, from: 'a', to: 'b', label: 'Prepare', ballot, text: '', selector: '' });

test('A message is visible from the frame in which it leaves until it arrives or is lost', () => {
  const run = new Run(animationOf([
    { step: 0, line: 'nodes a b' },
    { step: 1, line: 'decide a x', sent: [message(1), message(2)] },
    { step: 2, line: 'drop', lost: [2] },
    { step: 3, line: 'wait', arrived: [1] },
  ]));
  assert.deepEqual(run.scenes.map((scene) => [...scene.inFlight.keys()]), [[], [1, 2], [1], []]);
  assert.deepEqual([...run.flights.values()].map(({ left, ended, isLost }) => [left, ended, isLost]), [[1, 3, false], [1, 2, true]]);
});

test('Each ballot has its own colour', () => {
  const run = new Run(animationOf([{ step: 0, line: '', sent: [message(1, '1.a'), message(2, '1.b'), message(3, '1.a')] }]));
  assert.equal(run.toneOf('1.a'), 'tone tone-0');
  assert.equal(run.toneOf('1.b'), 'tone tone-1');
  assert.equal(run.toneOf('9.c'), 'tone');
});

test('No run begins a step before the others have ended the last one', () => {
  const short = new Run(animationOf([{ step: 0, line: 'log a b' }, { step: 1, line: 'run' }, { step: 2, line: 'crash a' }]));
  const long = new Run(animationOf([{ step: 0, line: 'log a b' }, { step: 1, line: 'wait' }, { step: 1, line: 'run' }, { step: 2, line: 'crash a' }]));
  assert.deepEqual(together([short, long]), [[0, 0], [1, 1], [1, 2], [2, 3]]);
  assert.deepEqual(together([long]), [[0], [1], [2], [3]]);
});

test('Each protocol leaves a lesson at its own frame, and both take the next line together', () => {
  const [head, wait, crash] = [{ step: 0, line: 'log a b' }, { step: 1, line: 'wait' }, { step: 2, line: 'crash b' }];
  const lessons = [new Run(animationOf([head, wait, crash])), new Run(animationOf([head, wait, wait, wait, crash]))];
  const frames = together(lessons)[2];
  assert.deepEqual(lessons.map((run, i) => textUntil(run, frames[i])), ['log a b\nwait', 'log a b\nwait\nwait']);

  const own = [{ step: 9, line: 'crash a', isIdle: true }, { step: 10, line: 'wait', isIdle: true }];
  const runs = lessons.map((run, i) => branchOf(run, frames[i], 1, animationOf([...run.frames.slice(0, frames[i] + 1), ...own])));
  assert.deepEqual(together(runs), [[0, 0], [1, 1], [1, 2], [2, 3]]);
});

test('An action names the place of a message among equal ones', () => {
  const inFlight = ['A a->b', 'B a->b', 'A a->b'].map((selector, id) => ({ ...message(id), selector }));
  assert.deepEqual(inFlight.map((one) => actionsOnMessage(one, inFlight, false)[0].line), ['drop A a->b', 'drop B a->b', 'drop A a->b 2']);
});

test('An address that is cut before its first action is damaged', () => {
  for (const end of ['2~', '2~5', '2~5/'])
    assert.deepEqual([parsePlace(`#learn/01/${end}`).isDamaged, parsePlace(`#learn/01/${end}`).own], [true, []], end);
});

test('Only idle frames at the end are left out', () => {
  const frames = [{ step: 0, line: '' }, { step: 1, line: '', isIdle: true }, { step: 2, line: '' }, { step: 3, line: '', isIdle: true }];
  assert.equal(withoutIdleEnd(animationOf(frames)).frames.length, 3);
});

test('The list has every lesson once, and begins with the first one', () => {
  const names = readdirSync(new URL('../../../../src/Paxos.Scenarios/Library', import.meta.url)).filter((file) => file.endsWith('.txt')).map((file) => file.slice(0, -4));
  const listed = byTopic(names.map((name) => ({ name, title: name, protocols: [] }))).flatMap(([, lessons]) => lessons.map((lesson) => lesson.name));
  assert.equal(listed[0], '01-all-goes-well');
  assert.deepEqual(listed.toSorted(), [...names, ...playgrounds.map((lesson) => lesson.name)].toSorted());
});

test('The lines of an introduction become paragraphs that end with a sentence', () => {
  const introduction = ['One. Two goes', 'on here.', 'Three.'];
  assert.deepEqual(introductionOf({ ...animationOf([]), introduction }), ['One. Two goes on here.', 'Three.']);
  assert.deepEqual(introductionOf(animationOf([])), []);
});

test('An address leads back to the same moment of the same run', () => {
  const place = { name: '17-the-second-proposer', mode: '', at: 6, own: ['drop Promise(1.b, accepted 1.a blue) c->b', 'decide a x/y~z'] };
  for (const shown of [undefined, 0, 9])
    assert.deepEqual(parsePlace(writePlace({ ...place, shown })), { ...place, shown, isDamaged: false });
  const plain = { at: 0, own: [], shown: undefined, isDamaged: false };
  assert.deepEqual(parsePlace('#learn'), { name: '', mode: '', ...plain });
  assert.deepEqual(parsePlace('#learn/25~both/x'), { name: '25', mode: 'both', ...plain });
});

test('A damaged address keeps the parts before the damage', () => {
  for (const end of ['drop%2', 'drop%', '%E2%80', '%zz/wait']) {
    const { own, isDamaged } = parsePlace(`#learn/01/2/crash%20a/${end}`);
    assert.deepEqual({ own, isDamaged }, { own: ['crash a'], isDamaged: true }, end);
  }
});

test('A value is refused if a scenario would change it', () => {
  for (const value of ['x #y', '#y', 'x\t#', '', '  '])
    assert.notEqual(problemOfValue(value), '', value);
  for (const value of ['x#y', 'C#', 'two words', 'color=red'])
    assert.equal(problemOfValue(value), '', value);
});

for (const width of [330, 800]) {
  for (const count of [1, 2, 3, 4, 5, 7]) {
    test(`${count} nodes fit a stage of ${width} pixels, and none hides another one`, () => {
      const { card, centers, height } = layOut(width, count, 130);
      for (const { x, y } of centers) {
        assert.ok(x - card.width / 2 >= 0 && x + card.width / 2 <= width, `x=${x}`);
        assert.ok(y - card.height / 2 >= 0 && y + card.height / 2 <= height, `y=${y}`);
      }
      centers.forEach((a, i) => centers.slice(i + 1).forEach((b) =>
        assert.ok(Math.abs(a.x - b.x) >= card.width || Math.abs(a.y - b.y) >= card.height, `${JSON.stringify([a, b])}`)));
    });
  }
}

test('A message leaves at the edge of its sender', () => {
  const layout = layOut(800, 3, 130);
  const from = edge(layout, 2, 1);
  assert.equal(Math.round(from.x - layout.centers[2].x), layout.card.width / 2);
});

for (const width of [330, 800]) {
  for (const count of [3, 5]) {
    test(`Messages between all of ${count} nodes on ${width} pixels cover neither each other nor a name`, () => {
      const layout = layOut(width, count, 124);
      const ways = layout.centers.flatMap((_, from) => layout.centers.map((_, to) => onTheWay(layout, from, to, .42)));
      const boxes = spread(layout, ways.map((point) => ({ ...point, width: 70, height: 20 })));
      const own = spread(layout, layout.centers.map((_, i) => ({ ...onTheWay(layout, i, i, .42), width: 70, height: 20, isOwn: true })));
      assert.ok(own.every((box) => layout.centers.every((center) => overlap(box, { ...center, ...layout.card }) === 0)));
      const names = layout.centers.map(({ x, y }) => ({ x, y: y - 50, width: layout.card.width, height: 24 }));
      boxes.forEach((box, i) => {
        assert.ok([...names, ...boxes.slice(i + 1)].every((other) => overlap(box, other) === 0), JSON.stringify(box));
        assert.ok(box.x >= 35 && box.x <= width - 35 && box.y >= 10 && box.y <= layout.height - 10, JSON.stringify(box));
      });
    });
  }
}
