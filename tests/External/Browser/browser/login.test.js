import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePorts, paxos, start, startBrowser } from './harness.js';

const directory = mkdtempSync(join(tmpdir(), 'paxos-login-'));
const file = (/** @type {string} */ name) => join(directory, name);

/** @type {Awaited<ReturnType<typeof start>>} */
let node;

/** @type {Awaited<ReturnType<typeof startBrowser>>} */
let browser;

/** @type {string} */
let url;

before(async () => {
  await paxos('certificates', directory, 'a=127.0.0.1', 'admin');
  const port = await freePorts(1);
  url = `https://127.0.0.1:${port}`;
  [node, browser] = await Promise.all([
    start([
      'node', '--id', 'a', '--members', `a=127.0.0.1:${port + 10_000}`, '--bootstrap', '--data', file('data'), '--http', url, '--users',
      '--certificate', file('a.pem'), '--authority', file('authority.pem'),
    ], 'ready: serves'),
    startBrowser(),
  ]);
});

after(async () => {
  await browser?.close();
  await node?.stop();
  rmSync(directory, { recursive: true, force: true });
});

test('A cluster with users shows a login, and then what the user may see', async () => {
  const access = ['--endpoints', url, '--authority', file('authority.pem'), '--certificate', file('admin.pem')];
  const token = (await paxos('users', 'add', 'shop', '--write', 'shop/', ...access)).trim();
  await paxos('set', 'shop/tea', 'hot', ...access);
  await paxos('set', 'secret', 'hidden', ...access);

  const { page } = await browser.open(`${url}/#data`, { ignoreHTTPSErrors: true });
  await page.getByLabel('Token').fill('wrong');
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.locator('dialog .problem').waitFor();
  await page.getByLabel('Token').fill(token);
  await page.getByRole('button', { name: 'Log in' }).click();

  await page.getByText("no permission 'read' for all keys").waitFor();
  await page.getByLabel('Keys that begin with').fill('shop/');
  await page.getByRole('cell', { name: 'hot' }).waitFor();
  await page.getByRole('link', { name: 'Cluster' }).click();
  await page.getByRole('heading', { name: 'Node a is the leader' }).waitFor();
  await page.getByText('You need the permission to read everything.').waitFor();

  // The tab keeps the token, but no address contains it.
  await page.reload();
  await page.getByRole('heading', { name: 'Node a is the leader' }).waitFor();
  assert.ok(!page.url().includes(token));
});
