/** @import { Page } from 'playwright-core' */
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

const tokens = { shop: '', bank: '', guest: '', lead: '' };

before(async () => {
  await paxos('certificates', directory, 'a=127.0.0.1', 'admin');
  const port = await freePorts(1);
  url = `https://127.0.0.1:${port}`;
  browser = await startBrowser();
  node = await start([
    'node', '--id', 'a', '--members', `a=127.0.0.1:${port + 10_000}`, '--bootstrap', '--data', file('data'), '--http', url, '--users',
    '--certificate', file('a.pem'), '--authority', file('authority.pem'),
  ], 'ready: serves');
  [tokens.shop, tokens.bank, tokens.guest, tokens.lead] = await Promise.all([
    asAdmin('users', 'add', 'shop', '--write', 'shop/'),
    asAdmin('users', 'add', 'bank', '--read', 'bank'),
    asAdmin('users', 'add', 'guest', '--write', 'shop/'),
    asAdmin('users', 'add', 'lead', '--admin', 'shop/'),
    asAdmin('set', 'shop/tea', 'hot'),
    asAdmin('set', 'bank/vault', 'gold'),
  ]);
});

after(async () => {
  await browser?.close();
  await node?.stop();
  rmSync(directory, { recursive: true, force: true });
});

/** @param {...string} args */
const asAdmin = async (...args) =>
  (await paxos(...args, '--endpoints', url, '--authority', file('authority.pem'), '--certificate', file('admin.pem'))).trim();

/** @param {import('playwright-core').BrowserContextOptions} [options] */
const open = (options) => browser.open(`${url}/#data`, { ignoreHTTPSErrors: true, ...options });

/**
 * @param {Page} page
 * @param {string} token
 */
async function signIn(page, token) {
  await page.getByLabel('Token').fill(token);
  await page.getByRole('button', { name: 'Sign in' }).click();
}

/**
 * Answers the next question of the page, and returns its text.
 * @param {Page} page
 * @param {'accept' | 'dismiss'} how
 * @param {() => Promise<unknown>} cause
 */
async function answer(page, how, cause) {
  const asked = page.waitForEvent('dialog').then(async (dialog) => {
    await dialog[how]();
    return dialog.message();
  });
  await cause();
  return asked;
}

/** @param {Page} page */
async function typeDraft(page) {
  await page.getByRole('button', { name: 'shop/tea', exact: true }).click();
  await page.waitForFunction(() => [...document.querySelectorAll('textarea')].some((box) => box.value === 'hot'));
  await page.getByLabel('Value', { exact: true }).fill('unsaved');
}

test('A token that cannot be sent is a wrong token, also if it is already stored', async () => {
  const { page } = await open();
  const refusal = page.getByText('The token is wrong');
  for (const token of ['wrong', `“${tokens.shop}”`, `${tokens.shop}\u200b`]) {
    const refused = page.waitForResponse((response) => response.status() === 401 && 'authorization' in response.request().headers());
    await signIn(page, token);
    await refused;
    await refusal.waitFor();
  }
  assert.equal(await page.evaluate(() => sessionStorage.getItem('token')), null);

  await page.evaluate(() => sessionStorage.setItem('token', '“shop”'));
  await page.reload();
  await refusal.waitFor();
  await page.keyboard.press('Escape');
  await signIn(page, ` ${tokens.shop} `);
  await page.getByText('Signed in as shop').waitFor();
  await page.close();
});

test('A user sees their name and prefixes, and leaves nothing behind after signing out', async () => {
  const { page } = await open();
  await signIn(page, tokens.shop);
  await page.getByText('Signed in as shop. May read and write shop/…').waitFor();
  await page.getByRole('cell', { name: 'hot' }).waitFor();
  await page.goto(`${url}/#data/registers?prefix=shop/t`);
  await page.getByRole('link', { name: 'Operate' }).click();
  await page.getByText('Only an admin of all keys may change the cluster').waitFor();
  await page.locator('[data-action=remove]:disabled').waitFor();
  assert.match(await page.getByRole('link', { name: 'Data' }).getAttribute('href') ?? '', /prefix=shop/);
  await page.getByRole('link', { name: 'Cluster' }).click();
  await page.getByText('You need the permission to read everything.').waitFor();

  // The tab keeps the token, but no address contains it.
  await page.reload();
  await page.getByRole('link', { name: 'Data' }).click();
  await typeDraft(page);
  assert.ok(!page.url().includes(tokens.shop));

  const signOut = () => page.getByRole('button', { name: 'Sign out' }).click();
  assert.match(await answer(page, 'dismiss', signOut), /Leave anyway/);
  assert.equal(await page.getByLabel('Value', { exact: true }).inputValue(), 'unsaved');
  await answer(page, 'accept', signOut);
  await page.getByLabel('Token').waitFor();
  assert.equal(await page.evaluate(() => sessionStorage.getItem('token')), null);
  await signIn(page, tokens.bank);
  await page.getByRole('cell', { name: 'gold' }).waitFor();
  assert.doesNotMatch(await page.content() + page.url(), /shop|unsaved/);
  for (const view of ['cluster', 'operate', 'data']) {
    await page.goBack();
    await page.locator(`.view.${view}`).waitFor();
    assert.equal(page.url(), `${url}/#${view}`);
  }

  // A reload with a refused token ends the sign-in too, but a pasted address stays.
  await page.goto(`${url}/#data/registers?prefix=bank/v`);
  await page.waitForFunction(() => history.state !== null);
  await page.evaluate(() => sessionStorage.setItem('token', 'removed'));
  await page.reload();
  await page.getByLabel('Token').waitFor();
  await page.goto(`${url}/#data/registers?prefix=shop/t`);
  await signIn(page, tokens.shop);
  await page.getByRole('cell', { name: 'hot' }).waitFor();
  assert.match(page.url(), /prefix=shop/);
  await page.goBack();
  await page.waitForURL(`${url}/#data`);
  await page.close();
});

test('The page of a removed user is hidden, and its waiting write is not sent for the next user', async () => {
  const { page } = await open();
  await signIn(page, tokens.guest);
  await typeDraft(page);
  await page.route('**/v1/registers/**', async (route) => {
    if (route.request().method() === 'PUT')
      await page.request.delete(`${url}/v1/users/guest`, { headers: { Authorization: `Bearer ${tokens.lead}` } });
    await route.continue();
  });
  const refused = page.waitForResponse((response) => response.request().method() === 'PUT' && response.status() === 401);
  await page.getByRole('button', { name: 'Save', exact: true }).click();
  await refused;
  await page.getByText('The token is wrong, or its user was removed.', { exact: true }).waitFor();
  assert.doesNotMatch(await page.locator('body').innerText(), /guest|shop/);

  await answer(page, 'dismiss', () => signIn(page, tokens.shop));
  await page.getByText('Sign in as guest to keep the unsaved text.').waitFor();
  await answer(page, 'accept', () => signIn(page, tokens.shop));
  await page.getByText('Signed in as shop').waitFor();
  await page.getByRole('cell', { name: 'hot' }).waitFor();
  await page.close();
});

test('A client certificate signs in without a token, also if a wrong one is stored', async () => {
  const { page } = await open({ clientCertificates: [{ origin: url, certPath: file('admin.pem'), keyPath: file('admin.pem') }] });
  const account = page.getByText('Signed in as admin by the browser’s certificate. Administers all keys');
  await account.waitFor();
  await page.evaluate(() => sessionStorage.setItem('token', 'wrong'));
  await page.reload();
  await account.waitFor();
  await page.getByRole('cell', { name: 'gold' }).waitFor();
  assert.equal(await page.getByRole('button', { name: 'Sign out' }).count(), 0);
  await page.close();
});
