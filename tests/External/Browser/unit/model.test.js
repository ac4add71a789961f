/** @import { Status } from '../../../../src/Paxos.Node/WebUi/nodes.js' */
import assert from 'node:assert/strict';
import test from 'node:test';
import { effectOf, refusalOf } from '../../../../src/Paxos.Node/WebUi/changes.js';
import { clusterOf, cutsOf, hearingProblemsOf, isRemoved, summaryOf } from '../../../../src/Paxos.Node/WebUi/model.js';
import { Operation } from '../../../../src/Paxos.Node/WebUi/operation.js';

const ids = ['a', 'b', 'c'];

/**
 * The nodes as the page knows them. Each node hears all others that are up, except those in `deaf`.
 * @param {{ up?: string[], deaf?: Record<string, string[]>, leader?: string | null, round?: number, learners?: string[] }} [options]
 */
function nodesOf({ up = ids, deaf = {}, leader = 'a', round = 1, learners = [] } = {}) {
  const address = (/** @type {string} */ id) => ({ id, address: `${id}:4053`, http: `http://${id}:8080` });
  const hears = (/** @type {string} */ from) => ids.filter((id) => id !== from && up.includes(id) && !deaf[from]?.includes(id));
  const status = (/** @type {string} */ id) => /** @type {Status} */ ({
    cluster: 'shop',
    node: id,
    state: 'running',
    reason: null,
    groups: [{
      group: 'default', reason: null, leader, ballot: { round, node: leader ?? 'a' }, chosen: 10, applied: id === 'c' ? 7 : 10, quorumConnected: true,
      lags: {}, journalBytes: 1000,
      configuration: { epoch: 1, voters: ids.filter((one) => !learners.includes(one)).map(address), learners: learners.map(address) },
    }],
    peers: ids.filter((other) => other !== id).map((other) => (
      { id: other, heardMsAgo: 1, isHeard: hears(id).includes(other), hears: hears(id).includes(other) ? hears(other) : null })),
  });
  return new Map(ids.map((id) => [id, { address: `http://${id}:8080`, hasAnswered: true, missed: 0, status: up.includes(id) ? status(id) : undefined }]));
}

/** @param {Parameters<typeof nodesOf>[0]} [options] */
const cluster = (options) => /** @type {NonNullable<ReturnType<typeof clusterOf>>} */ (clusterOf(nodesOf(options)));

test('A healthy cluster has a leader and no cut link', () => {
  const model = cluster();
  assert.deepEqual(cutsOf(model), []);
  assert.deepEqual(model.members.map((member) => [member.id, member.state, member.isLeader, member.behind]),
    [['a', 'up', true, 0], ['b', 'up', false, 0], ['c', 'up', false, 3]]);
  assert.deepEqual(summaryOf(model), { level: 'good', title: 'Node a is the leader', text: 'All 3 voters are connected. The cluster serves reads and writes as long as 2 of them are.' });
});

test('A cut link is named, in one direction or in both', () => {
  assert.deepEqual(cutsOf(cluster({ deaf: { b: ['c'], c: ['b'] } })), [{ from: 'b', to: 'c', isOneWay: false }]);
  assert.deepEqual(cutsOf(cluster({ deaf: { c: ['b'] } })), [{ from: 'c', to: 'b', isOneWay: true }]);
  for (const [one, other, connected] of [['a', 'c', 2], ['b', 'c', 3]]) {
    const { title, text } = summaryOf(cluster({ deaf: { [one]: [`${other}`], [other]: [`${one}`] } }));
    assert.equal(title, 'Node a is the leader, but not all nodes hear each other');
    assert.match(text, new RegExp(`connected to ${connected} of 3 voters`));
  }
});

test('A node that hears nobody is always named as a problem', () => {
  assert.deepEqual(hearingProblemsOf(cluster()), []);
  assert.deepEqual(hearingProblemsOf(cluster({ up: ['a', 'b'] })), []);
  assert.deepEqual(hearingProblemsOf(cluster({ up: ['a'] })), ['a hears nobody.']);
  const model = cluster({ deaf: { c: ['a', 'b'] } });
  assert.deepEqual(hearingProblemsOf(model), ['c does not hear a.', 'c does not hear b.']);
  model.members[2].state = 'stopped';
  assert.deepEqual(hearingProblemsOf(model), ['c takes no part.']);
  model.members[2].state = 'elsewhere';
  model.hearing.filter((pair) => pair.from === 'c').forEach((pair) => pair.hears = null);
  assert.deepEqual(hearingProblemsOf(model), ['It is unknown whom c hears.']);
});

test('A cut link is seen through another node if the browser cannot reach its ends', () => {
  const nodes = nodesOf({ deaf: { b: ['c'], c: ['b'] } });
  for (const id of ['b', 'c'])
    Object.assign(/** @type {object} */ (nodes.get(id)), { status: undefined, hasAnswered: false, missed: 1 });
  const model = /** @type {NonNullable<ReturnType<typeof clusterOf>>} */ (clusterOf(nodes));
  assert.deepEqual(cutsOf(model), [{ from: 'b', to: 'c', isOneWay: false }]);
  assert.deepEqual(model.members.map((member) => member.state), ['up', 'elsewhere', 'elsewhere']);
});

test('A node that has not been asked yet is as the others say', () => {
  const nodes = nodesOf();
  Object.assign(/** @type {object} */ (nodes.get('b')), { status: undefined, hasAnswered: false });
  assert.equal(clusterOf(nodes)?.members[1].state, 'up');
});

test('A node that is down is away, and is no cut link', () => {
  const model = cluster({ up: ['a', 'b'] });
  assert.deepEqual(cutsOf(model), []);
  assert.deepEqual(summaryOf(model), { level: 'warn', title: 'Node a is the leader, and node c is away', text: 'The cluster still serves reads and writes, but stops if it loses another voter.' });
});

test('Without a majority the cluster does not serve, whatever the last ballot says', () => {
  const summary = summaryOf(cluster({ up: ['b'], leader: 'a' }));
  assert.deepEqual([summary.level, summary.title], ['bad', 'The cluster does not serve reads or writes']);
  assert.match(summary.text, /^1 of 3 voters is up, but a majority needs 2\..* Start a and c again\.$/);
});

test('Between two leaders there is an election', () => {
  assert.equal(summaryOf(cluster({ up: ['b', 'c'], leader: 'a' })).title, 'The nodes elect a leader');
  assert.equal(summaryOf(cluster({ leader: null })).title, 'The nodes elect a leader');
});

test('A leader that has just ended does not lead, although the others have not noticed it yet', () => {
  const nodes = nodesOf();
  Object.assign(/** @type {object} */ (nodes.get('a')), { status: undefined, missed: 1 });
  const model = /** @type {NonNullable<ReturnType<typeof clusterOf>>} */ (clusterOf(nodes));
  assert.deepEqual([model.leader, model.members[0].state, summaryOf(model).title], [null, 'away', 'The nodes elect a leader']);
});

test('If one group has no leader, the page does not say that everything is served', () => {
  const model = cluster();
  model.groups.push({ ...model.groups[0], name: 'bank', leader: null });
  assert.equal(summaryOf(model).title, 'The nodes elect a leader');
});

test('The newest ballot names the leader', () => {
  const nodes = nodesOf();
  const newer = nodesOf({ leader: 'b', round: 2 }).get('c');
  nodes.set('c', /** @type {NonNullable<typeof newer>} */ (newer));
  assert.equal(clusterOf(nodes)?.leader, 'b');
});

test('A learner has no vote', () => {
  const model = cluster({ learners: ['c'] });
  assert.deepEqual([model.voters, model.needed, model.members[2].role], [2, 2, 'learner']);
});

test('If no node answers, there is nothing to show', () => assert.equal(clusterOf(nodesOf({ up: [] })), null));

for (const state of /** @type {const} */ (['refused', 'failed', 'forming', 'recovering'])) {
  test(`A node that is ${state} is not believed about the leader or its peers`, () => {
    const nodes = nodesOf({ up: ['a', 'b'] });
    const status = { .../** @type {Status} */ (nodesOf({ leader: 'b', round: 9 }).get('c')?.status), state };
    const stopped = { address: '', hasAnswered: true, missed: 0, status };
    const model = clusterOf(nodes.set('c', stopped));
    assert.deepEqual([model?.leader, model?.connected, model?.members[2].state], ['a', 2, 'stopped']);
    assert.equal(clusterOf(nodesOf({ up: [] }).set('c', stopped)), null);
  });
}

test('Voters that have just stopped answering never count as connected', () => {
  for (const [silent, title] of [['c', 'Node a is the leader, and node c is away'], ['bc', 'It is not known whether the cluster serves']]) {
    const nodes = nodesOf();
    for (const id of silent)
      Object.assign(/** @type {object} */ (nodes.get(id)), { status: undefined, missed: 1 });
    const model = /** @type {NonNullable<ReturnType<typeof clusterOf>>} */ (clusterOf(nodes));
    assert.deepEqual([model.connected, summaryOf(model).title], [3 - silent.length, title]);
    assert.doesNotMatch(summaryOf(model).text, /can lose/);
  }
});

test('Voters that are up but cut off from each other do not serve', () => {
  const model = cluster({ deaf: { a: ids, b: ids, c: ids } });
  assert.deepEqual([model.leader, summaryOf(model).level], [null, 'bad']);
});

test('The effect of a change counts the voters that are up', () => {
  /** @type {[Parameters<typeof effectOf>[0], string, Parameters<typeof nodesOf>[0], RegExp][]} */
  const rows = [
    ['remove', 'c', {}, /from 3 to 2 voters\. Now 3 of 3 .* can lose 1 voter\. Afterwards, 2 of 2 .* can lose no voter\./],
    ['remove', 'c', { up: ['a', 'c'] }, /Now 2 of 3 .* can lose no voter\. Afterwards, 1 of 2 is up, so the cluster has no majority\./],
    ['remove', 'b', { up: ['a', 'c'] }, /Afterwards, 2 of 2 .* can lose no voter\./],
    ['remove', 'a', {}, /a is the leader/],
    ['remove', 'c', { learners: ['c'] }, /no vote/],
    ['add', 'd', {}, /Afterwards, 4 of 4 .* can lose 1 voter\./],
    ['add', 'd', { up: ['a', 'b'] }, /Afterwards, 3 of 4 .* can lose no voter\./],
    ['promote', 'c', { learners: ['c'] }, /Afterwards, 3 of 3 .* can lose 1 voter\./],
    ['promote', 'c', { learners: ['c'], up: ['a', 'b'] }, /Afterwards, 2 of 3 .* can lose no voter\./],
    ['replace', 'c', { up: ['a', 'b'] }, /2 of 3 .* can lose no voter\./],
    ['replace', 'b', { up: ['a', 'b'] }, /1 of 3 .* has no majority\./],
  ];
  for (const [action, id, options, expected] of rows)
    assert.match(effectOf(action, id, cluster(options)).join(' '), expected);
});

test('A transfer of the leadership names the groups that stay', () => {
  const model = cluster();
  model.groups.push(...[['paxos-leases', 'a'], ['bank', 'b'], ['stock', 'a']].map(([name, leader]) => ({ ...model.groups[0], name, leader })));
  assert.match(effectOf('lead', 'b', model).join(' '), /^Only the group default moves to b\..* Node a still leads paxos-leases and stock\. The/);
  assert.match(effectOf('lead', 'b', model).join(' '), /may then move other groups away from b\./);
  assert.doesNotMatch(effectOf('lead', 'c', model).join(' '), /balancing/);
});

test('A change that the cluster would refuse says why', () => {
  /** @type {[Parameters<typeof refusalOf>[0], string, Parameters<typeof nodesOf>[0], RegExp][]} */
  const rows = [
    ['add', 'b', {}, /already a member/],
    ['remove', 'd', {}, /no longer a member/],
    ['lead', 'd', {}, /no longer a member/],
    ['lead', 'c', { up: ['a', 'b'] }, /is away/],
    ['lead', 'a', {}, /already the leader/],
    ['lead', 'c', { learners: ['c'] }, /no vote/],
    ['promote', 'c', {}, /already has a vote/],
    ['remove', 'a', { learners: ['b', 'c'] }, /only voter/],
    ['replace', 'a', { learners: ['b', 'c'] }, /only voter/],
    ['remove', 'b', { learners: ['b', 'c'] }, /^$/],
    ['replace', 'c', { up: ['a', 'b'] }, /^$/],
    ['add', 'd', {}, /^$/],
    ['lead', 'b', {}, /^$/],
  ];
  for (const [action, id, options, expected] of rows)
    assert.match(refusalOf(action, id, cluster(options)) ?? '', expected, `${action} ${id}`);
});

test('A refused node is not removed while the running nodes list it', () => {
  const listings = /** @type {const} */ (['listed', 'unlisted', 'awaited', 'silent']);
  assert.deepEqual(listings.map((listing) => isRemoved('refused', listing)), [false, true, false, true]);
  assert.deepEqual(listings.map((listing) => isRemoved('running', listing)), [false, true, false, false]);
});

/**
 * Returns what an operation says about a settled cluster with these members.
 * @param {Operation} operation
 * @param {number} epoch
 * @param {string} members
 */
function reportIn(operation, epoch, members) {
  const status = { .../** @type {Status} */ (nodesOf().get('a')?.status), settled: true };
  status.groups[0].configuration.epoch = epoch;
  const model = cluster();
  return operation.advance({ ...model, epoch, members: model.members.filter(({ id }) => members.includes(id)) }, [status])?.text ?? '';
}

test('An unknown outcome resolves when the status shows the change', async () => {
  for (const [action, members] of /** @type {const} */ ([['remove', 'ab'], ['replace', 'abc']])) {
    const operation = new Operation(action, 'c', '', cluster({ up: ['a', 'b'] }));
    await operation.send({ api: () => Promise.reject(new Error('Lost.')) });
    assert.match(reportIn(operation, 1, 'abc'), /^Outcome unknown/);
    assert.equal(reportIn(operation, 2, members), `Done: ${action} c.`);
  }
});

test('A change that a later one has undone is not reported', async () => {
  for (const [action, members] of /** @type {const} */ ([['remove', 'abc'], ['add', 'ab']])) {
    const operation = new Operation(action, 'c', '', cluster());
    await operation.send({ api: async () => Response.json({ epoch: 2 }) });
    assert.equal(reportIn(operation, 3, members), '');
  }
});
