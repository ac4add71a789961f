import assert from 'node:assert/strict';
import test from 'node:test';
import { Fact } from '../../../../src/Paxos.Node/WebUi/knowledge.js';

for (const [status, line] of [[0, 'As of 12 s ago. No.'], [503, 'As of 12 s ago. No.'], [429, 'As of 12 s ago. No.'], [403, 'No.']]) {
  test(`After the status ${status}, a fact is not current and says "${line}"`, (context) => {
    context.mock.timers.enable({ apis: ['Date'] });
    const fact = new Fact();
    fact.learn('value');
    context.mock.timers.tick(12_000);
    assert.deepEqual([fact.current, fact.line()], ['value', '']);
    fact.fail(Object.assign(new Error('No.'), { status }));
    assert.deepEqual([fact.current, fact.last, fact.line()], [undefined, status === 403 ? undefined : 'value', line]);
  });
}

test('A polled fact ages without a failure', (context) => {
  context.mock.timers.enable({ apis: ['Date'] });
  const fact = new Fact(5000);
  fact.learn('value');
  context.mock.timers.tick(180_000);
  assert.deepEqual([fact.current, fact.line()], [undefined, 'As of 3 min ago.']);
});

test('The answer to a former question is dropped', async () => {
  const fact = new Fact();
  const asked = fact.ask(async () => 'former');
  fact.forget();
  assert.deepEqual([await asked, fact.last], [false, undefined]);
});
