/** @import { Page } from 'playwright-core' */
/** @import { Status } from '../../../../src/Paxos.Node/WebUi/nodes.js' */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually, paxos, startBrowser, startNodes } from './harness.js';

// Each view stays open at node c while the cluster goes through the states, so a statement that is never taken back fails a row.

/** @type {Awaited<ReturnType<typeof startNodes>>} */
let nodes;

/** @type {Awaited<ReturnType<typeof startBrowser>>} */
let browser;

/** @type {Record<string, { page: Page, errors: string[] }>} */
const views = {};

/** What each of Data's views says only while it can read. @type {Record<string, string>} */
const claims = { 'data': 'color', 'data/sessions': 'worker', 'data/locks': 'There are no locks.' };

/**
 * @param {string} path
 * @param {string} [body]
 */
async function send(path, body, method = 'POST') {
  const response = await fetch(nodes.urlOf('a') + path, { method, body, headers: { 'Content-Type': 'application/json' } });
  const text = await response.text();
  assert.ok(response.ok, text);
  return text;
}

before(async () => {
  browser = await startBrowser();
  nodes = await startNodes();
  const { id } = JSON.parse(await send('/v1/sessions?timeout=1h'));
  await send('/v1/registers/color', 'red', 'PUT');
  await send(`/v1/registers/worker?session=${id}`, 'busy', 'PUT');
  await eventually(async () => void await send('/v1/leader', '{"id":"c"}'));
  for (const view of ['cluster', 'operate', ...Object.keys(claims)])
    views[view] = await browser.open(`${nodes.urlOf('c')}/#${view}`);
});

after(async () => {
  await browser?.close();
  await nodes?.stop();
});

/** @type {{ name: string, enter: () => Promise<unknown>, up: string, voters: number, header: RegExp, isRemoved?: boolean }[]} */
const states = [
  { name: 'healthy', enter: async () => {}, up: 'abc', voters: 3, header: /^Connected to node c$/ },
  {
    name: "the page's node is frozen", enter: async () => nodes.processes.c.signal('SIGSTOP'),
    up: 'ab', voters: 3, header: /is away\. The page goes on with node [ab]$/,
  },
  {
    name: 'one voter is dead', enter: async () => nodes.processes.c.signal('SIGCONT') && nodes.kill('b'),
    up: 'ac', voters: 3, header: /^Connected to node c$/,
  },
  { name: 'there is no quorum', enter: () => nodes.kill('a'), up: 'c', voters: 3, header: /^Connected to node c$/ },
  { name: 'all nodes are dead', enter: () => nodes.kill('c'), up: '', voters: 3, header: /^No node answers\. Try node a or node b\.$/ },
  {
    name: 'healthy again', enter: () => Promise.all([...'abc'].map((id) => nodes.launch(id))).then(nodes.ready),
    up: 'abc', voters: 3, header: /^Connected to node c$/,
  },
  {
    name: "the page's node is removed",
    async enter() {
      await paxos('members', 'remove', 'c', '--endpoints', nodes.urlOf('a'));
      await eventually(async () => assert.equal((await nodes.statuses()).find((status) => status.node === 'c')?.state, 'refused'));
      const leader = (await nodes.statuses())[0].groups[0].leader;
      await paxos('leader', 'transfer', leader === 'a' ? 'b' : 'a', '--endpoints', nodes.urlOf('a'));
    },
    up: 'ab', voters: 2, header: /^Node c is not a member\. Open node [ab]\.$/, isRemoved: true,
  },
];

/** @returns {Promise<Status[]>} What `paxos status` prints of each node that answers. */
async function printedStatuses() {
  // The command fails if no node answers, but still prints its result.
  const printed = await paxos('status', '--json', '--endpoints', [...'abc'].map(nodes.urlOf).join(',')).catch((error) => error.stdout);
  return JSON.parse(printed).flatMap((/** @type {{ status?: Status }} */ { status }) => status ?? []);
}

/**
 * Returns the leader on which the running nodes agree, after a check that they are in the state.
 * @param {typeof states[number]} state
 * @param {Status[]} statuses
 */
function leaderIn({ up, voters }, statuses) {
  const running = statuses.filter((status) => status.state === 'running');
  assert.equal(running.map((status) => status.node).join(''), up);
  const leader = running[0]?.groups[0].leader ?? null;
  for (const { groups: [group] } of running) {
    assert.deepEqual([group.leader, group.configuration.voters.length, group.quorumConnected], [leader, voters, up.length > voters / 2]);
    assert.equal(leader !== null && up.includes(leader), group.quorumConnected);
  }
  return leader;
}

/**
 * @param {typeof states[number]} state
 * @param {string} view
 * @param {string | null} leader
 */
async function compare(state, view, leader) {
  const { up, voters, header, isRemoved = false } = state;
  const { page } = views[view];
  const texts = (/** @type {string} */ selector) => page.locator(selector).allTextContents();
  assert.match((await texts('#connection'))[0], header);
  const text = await page.locator('main').innerText();
  if (view in claims) {
    const isServed = leader !== null && !isRemoved;
    assert.equal(text.includes(claims[view]) && !text.includes('As of'), isServed, text);
    if (!isServed)
      assert.deepEqual(await texts('tbody:not(.outdated) tr'), []);
    return;
  }
  const members = up === '' ? [] : [...'abc'].slice(0, voters);
  assert.deepEqual(await texts('tbody .state'), members.map((id) => id === leader ? 'leader' : up.includes(id) ? 'voter' : 'away'));
  assert.deepEqual(text.match(/Node \w is the leader/g), leader && [`Node ${leader} is the leader`]);
  assert.equal(/cluster (still )?serves reads/.test(text), leader !== null, text);
  assert.equal(await page.locator('#exile a').count(), isRemoved ? 2 : 0);
  assert.match(text, up === '' ? /The state of the cluster is unknown.*As of \d+ (s|min) ago\. No node answers\./s
    : leader === null ? /does not serve.*1 of 3 voters is up/s
    : up.length < voters ? /stops if it loses another voter/
    : voters === 3 ? /All 3 voters are connected/ : /Both voters are connected/);
}

for (const state of states) {
  test(`Each view agrees with paxos status: ${state.name}`, async () => {
    await state.enter();
    // The command waits for a frozen node, so it runs only after the nodes have reached the state.
    await eventually(async () => void leaderIn(state, await nodes.statuses()));
    await eventually(async () => {
      const leader = leaderIn(state, await printedStatuses());
      for (const view of Object.keys(views))
        await compare(state, view, leader);
    });
    for (const { page, errors } of Object.values(views))
      assert.deepEqual(errors.filter((error) => !/Failed to load resource|CORS policy/.test(error)), [], page.url());
  });
}

test('Only the view Cluster asks the nodes for their activity', async () => {
  for (const [view, { page }] of Object.entries(views)) {
    const asked = await page.evaluate(() => performance.getEntriesByType('resource').some(({ name }) => name.includes('/v1/activity')));
    assert.equal(asked, view === 'cluster', view);
  }
});

test('A page that is opened at a removed node shows no leader of its own, and links to the members', async () => {
  const { page } = await browser.open('about:blank');
  // As members do that have never seen a page of that node.
  await page.route((url) => url.origin !== nodes.urlOf('c'), (route) => route.abort());
  await page.goto(nodes.urlOf('c'));
  await page.getByText('No member answers this page.').waitFor();
  assert.deepEqual(await page.locator('#exile a').allTextContents(), ['node a', 'node b']);
  assert.doesNotMatch(await page.locator('main').innerText(), /is the leader|serves reads/);
});
