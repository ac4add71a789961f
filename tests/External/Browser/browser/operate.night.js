/** @import { Page } from 'playwright-core' */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually, startBrowser, startNodes } from './harness.js';

// The tests tell one story, with one page at node c.

/** @type {Awaited<ReturnType<typeof startNodes>>} */
let nodes;

/** @type {Awaited<ReturnType<typeof startBrowser>>} */
let browser;

/** @type {Page} */
let page;

before(async () => {
  browser = await startBrowser();
  nodes = await startNodes();
  ({ page } = await browser.open(`${nodes.urlOf('c')}/#operate`));
  await state('All 3 voters are connected.');
});

after(async () => {
  await browser?.close();
  await nodes?.stop();
});

const state = (/** @type {string} */ text) => page.locator('#state', { hasText: text }).waitFor();
const outcome = (/** @type {string} */ text) => page.locator('#outcomes').getByText(text);
const open = (/** @type {string} */ action, /** @type {string} */ id) => page.locator(`[data-action=${action}][data-id=${id}]`).click();
const confirm = () => page.locator('dialog form button').first().click();
const cancel = () => page.getByRole('button', { name: 'Cancel' }).click();

test('A refusal is shown although the dialog was closed and the view was left', async () => {
  const held = new Promise((resolve) => page.route('**/v1/members', resolve, { times: 1 }));
  await open('remove', 'a');
  await confirm();
  const route = await held;
  await page.getByRole('button', { name: 'Close' }).click();
  await outcome('Waiting for the answer: remove a.').waitFor();
  await page.getByRole('link', { name: 'Cluster' }).click();
  await route.continue({ postData: JSON.stringify({ action: 'remove', id: 'stranger' }) });
  await page.getByRole('link', { name: 'Operate' }).click();
  assert.match(await outcome('Not done: remove a.').innerText(), /stranger/);
});

test('The outcome of a request without an answer is unknown until the status shows the change', async () => {
  const id = await page.locator('[data-action=lead]').first().getAttribute('data-id') ?? '';
  await page.route('**/v1/leader', (route) => route.abort(), { times: 1 });
  await open('lead', id);
  await confirm();
  await outcome(`Outcome unknown: make ${id} the leader.`).waitFor();
  await page.request.post(`${nodes.urlOf('c')}/v1/leader`, { data: { id } });
  await outcome(`Node ${id} is the leader now.`).waitFor();
});

test('A member cannot be added again, and its typed id is not lost without a question', async () => {
  await page.locator('#new-id').fill('b');
  await page.getByRole('button', { name: 'Add…' }).click();
  await page.getByText('b is already a member.').waitFor();
  assert.ok(await page.getByRole('button', { name: 'Add', exact: true }).isDisabled());
  await cancel();
  const asked = page.waitForEvent('dialog').then((dialog) => dialog.dismiss());
  await page.getByRole('link', { name: 'Cluster' }).click();
  await asked;
  await page.locator('#new-id').fill('');
});

test('A success goes when it no longer holds, and a confirmation counts the voters that are up', async () => {
  const id = await page.locator('[data-action=lead]:not([data-id=c])').first().getAttribute('data-id') ?? '';
  await open('lead', id);
  await confirm();
  await outcome(`Node ${id} is the leader now.`).waitFor();
  await nodes.kill(id);
  await state(`node ${id} is away`);
  assert.equal(await page.locator('#outcomes').innerText(), '');

  await open('remove', 'c');
  await page.getByText('Now 2 of 3 are up, so the cluster can lose no voter.').waitFor();
  await page.getByText('Afterwards, 1 of 2 is up, so the cluster has no majority.').waitFor();
  await nodes.launch(id);
  await page.getByText('Now 3 of 3 are up, so the cluster can lose 1 voter.').waitFor();
  await cancel();
});

test('A replacement is done only when it has settled', async () => {
  await nodes.kill('b');
  await nodes.launch('b', '--join');
  await eventually(async () => assert.match((await nodes.statuses()).map((status) => status.node).join(''), /abc/));
  await state('node b is away');
  // The copy of so little data is too fast to be seen.
  await page.route('**/v1/status', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...await response.json(), settled: false } });
  });
  await open('replace', 'b');
  await confirm();
  await outcome('Not done yet: replace b. The change has not completed').waitFor();
  await page.unrouteAll({ behavior: 'wait' });
  await outcome('Done: replace b.').waitFor();
  assert.ok((await nodes.statuses()).some(({ settled, groups }) => settled && groups[0].configuration.voters.length === 3));
});

test('Without a quorum, the refusal of the node is shown, and no dead node gets the change', async () => {
  await nodes.kill('a', 'b');
  await state('The cluster does not serve');
  // The page notices the loss before node c does, which would refuse for another reason while it still leads.
  await eventually(async () => assert.deepEqual((await nodes.statuses()).flatMap(({ groups }) => groups.flatMap(({ leader }) => leader ?? [])), []));
  /** @type {string[]} */
  const sent = [];
  page.on('request', (request) => request.method() === 'POST' && sent.push(request.url()));
  const answer = page.waitForResponse('**/v1/members');
  await open('remove', 'a');
  await confirm();
  const { status, detail } = await (await answer).json();
  assert.equal(status, 503);
  await page.getByRole('alert').getByText(detail).waitFor();
  assert.deepEqual(sent, [`${nodes.urlOf('c')}/v1/members`]);
  await cancel();
});

test('The page of a dead node removes that node, and shows the two voters that are left', async () => {
  await Promise.all([nodes.launch('a'), nodes.launch('b')]);
  await state('All 3 voters are connected.');
  await nodes.kill('c');
  await state('node c is away');
  await open('remove', 'c');
  await confirm();
  await outcome('Done: remove c.').waitFor();
  await state('Both voters are connected.');
  assert.equal(await page.locator('#exile').getByRole('link', { name: 'node a' }).getAttribute('href'), `${nodes.urlOf('a')}/#operate`);

  const statusOf = async (/** @type {string} */ path, origin = nodes.urlOf('c'), method = 'GET') =>
    (await fetch(nodes.urlOf('a') + path, { method, headers: { Origin: origin } })).status;
  assert.deepEqual(
    await Promise.all([
      statusOf('/v1/status'), statusOf('/v1/status', 'http://other.example'), statusOf('/v1/registers'), statusOf('/v1/activity'),
      statusOf('/v1/members', nodes.urlOf('c'), 'POST'),
    ]),
    [200, 403, 403, 403, 403]);
});
