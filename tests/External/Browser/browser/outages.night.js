/** @import { TestContext } from 'node:test' */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { eventually, freePorts, paxos, start, startBrowser } from './harness.js';
import { startRelay } from './relay.js';

const ids = ['a', 'b', 'c'];

/** @type {Awaited<ReturnType<typeof startBrowser>>} */
let browser;

before(async () => {
  browser = await startBrowser();
});

after(() => browser?.close());

/**
 * Reserves ports and a directory for the nodes a to d. They end with the test.
 * @param {TestContext} context
 */
async function setUp(context, scheme = 'http') {
  const directory = mkdtempSync(join(tmpdir(), 'paxos-outages-'));
  const first = await freePorts(8);
  /** @type {Record<string, Awaited<ReturnType<typeof start>>>} */
  const processes = {};
  const kill = (/** @type {string[]} */ ...some) => Promise.all(some.map((id) => processes[id].stop('SIGKILL')));
  context.after(async () => {
    await kill(...Object.keys(processes));
    rmSync(directory, { recursive: true, force: true });
  });
  const portOf = (/** @type {string} */ id) => first + 'abcd'.indexOf(id);
  const urlOf = (/** @type {string} */ id) => `${scheme}://127.0.0.1:${portOf(id)}`;
  const peerPortOf = (/** @type {string} */ id) => portOf(id) + 10_000;
  const members = ids.map((id) => `${id}=127.0.0.1:${peerPortOf(id)}`).join(',');
  return {
    urlOf, peerPortOf, kill,
    file: (/** @type {string} */ name) => join(directory, name),

    /** @type {(id: string, ...options: string[]) => Promise<void>} */
    async launch(id, ...options) {
      processes[id] = await start(['node', '--id', id, '--members', members, '--http', urlOf(id), '--data', join(directory, id), ...options], '');
    },
  };
}

test('A partition between running nodes is shown as such, and its refusals go with it', async (context) => {
  const nodes = await setUp(context);
  const behind = (/** @type {string} */ id) => nodes.peerPortOf(id) + 4;
  const relay = await startRelay(ids.map((id) => [nodes.peerPortOf(id), behind(id)]));
  context.after(() => relay.stop());
  await Promise.all(ids.map((id) => nodes.launch(id, '--bind', `127.0.0.1:${behind(id)}`, '--bootstrap', '--heal')));
  await eventually(async () => void await paxos('healing', 'pause', '--endpoints', nodes.urlOf('a')));
  const { page } = await browser.open(nodes.urlOf('a'));
  const { page: operate } = await browser.open(`${nodes.urlOf('a')}/#operate`);
  await page.getByText('All 3 voters are connected.').waitFor();

  relay.setCut(true);
  await page.getByText('3 of 3 voters are up, but none of them hears a majority.').waitFor();
  await page.locator('.link.cut').nth(2).waitFor({ state: 'attached' });
  assert.deepEqual(await page.locator('tbody .state').allTextContents(), ['voter', 'voter', 'voter']);
  await operate.getByRole('button', { name: 'Resume' }).click();
  await operate.locator('#healing .problem', { hasText: /./ }).waitFor();

  relay.setCut(false);
  await page.getByText('All nodes that are up hear each other.').waitFor();
  await operate.getByText('All 3 voters are connected.').waitFor();
  await operate.locator('#healing .problem', { hasText: /./ }).waitFor({ state: 'detached' });
});

test('A node that waits to join speaks only for itself, and a page that no node admits links to the others', async (context) => {
  const nodes = await setUp(context);
  await Promise.all(ids.map((id) => nodes.launch(id, '--bootstrap')));
  await nodes.launch('d', '--bind', `127.0.0.1:${nodes.peerPortOf('d')}`, '--join');
  await eventually(async () => void await Promise.all([...'ad'].map((id) => fetch(`${nodes.urlOf(id)}/health/live`))));
  const { page } = await browser.open(`${nodes.urlOf('a')}/#operate`);
  await page.getByText('All 3 voters are connected.').waitFor();
  const { page: waiting } = await browser.open(nodes.urlOf('d'));
  await waiting.getByRole('heading', { name: 'Node d waits to join a cluster' }).waitFor();
  await waiting.getByRole('link', { name: 'Operate' }).click();
  await waiting.locator('#state', { hasText: 'paxos members add' }).waitFor();
  assert.doesNotMatch(await waiting.locator('main').innerText(), /does not serve|voters are up|Remove|Replace/);

  await page.getByLabel('Id', { exact: true }).fill('d');
  await page.getByRole('button', { name: 'Add…' }).click();
  await page.getByRole('button', { name: 'Add', exact: true }).click();
  await page.getByText('Done: add d.').waitFor();
  assert.equal(await page.getByLabel('Id', { exact: true }).inputValue(), '');
  await page.getByText('paxos node --id e ').waitFor();
  await waiting.getByText('All 4 voters are connected.').waitFor();

  // Nodes that start while a is away do not know its address, so they refuse its page.
  await nodes.kill(...'abcd');
  await Promise.all([nodes.launch('b'), nodes.launch('c'), nodes.launch('d', '--bind', `127.0.0.1:${nodes.peerPortOf('d')}`, '--join')]);
  await eventually(async () => assert.ok((await fetch(`${nodes.urlOf('b')}/health/ready`)).ok));
  await page.locator('#connection').getByRole('link', { name: 'node b' }).click();
  await page.getByText('The cluster still serves reads and writes').waitFor();
});

test('With TLS and users, the page goes on with another node, and signs out without its own', async (context) => {
  const nodes = await setUp(context, 'https');
  await paxos('certificates', nodes.file('tls'), ...ids.map((id) => `${id}=127.0.0.1`), 'admin');
  const credentialsOf = (/** @type {string} */ name) =>
    ['--authority', nodes.file('tls/authority.pem'), '--certificate', nodes.file(`tls/${name}.pem`)];
  const launch = (/** @type {string} */ id) => nodes.launch(id, '--bootstrap', '--users', ...credentialsOf(id));
  const asAdmin = async (/** @type {string[]} */ ...args) =>
    (await paxos(...args, '--endpoints', nodes.urlOf('b'), ...credentialsOf('admin'))).trim();
  await Promise.all(ids.map(launch));
  await eventually(async () => void await asAdmin('set', 'shop/tea', 'hot'));
  const token = await asAdmin('users', 'add', 'shop', '--write', 'shop/');
  const { page } = await browser.open(nodes.urlOf('a'), { ignoreHTTPSErrors: true });
  await page.getByLabel('Token').fill(token);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByText('All 3 voters are connected.').waitFor();

  await nodes.kill('a');
  await page.getByText('The page goes on with').waitFor();
  await page.getByText('The cluster still serves reads and writes').waitFor();
  await page.getByRole('link', { name: 'Data' }).click();
  await page.getByRole('button', { name: 'shop/tea', exact: true }).click();
  await page.getByLabel('Value', { exact: true }).fill('cold');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved as version').waitFor();
  assert.equal(await asAdmin('get', 'shop/tea'), 'cold');

  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByText('You are signed out.').getByRole('link', { name: 'node b' }).waitFor();
  assert.equal(await page.evaluate(() => sessionStorage.getItem('token')), null);
  await launch('a');
  await page.getByLabel('Token').waitFor();
});
