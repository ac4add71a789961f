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

const tokens = { shop: '', bank: '', guest: '', lead: '', one: '' };

before(async () => {
  await paxos('certificates', directory, 'a=127.0.0.1', 'admin');
  const port = await freePorts(1);
  url = `https://127.0.0.1:${port}`;
  browser = await startBrowser();
  node = await start([
    'node', '--id', 'a', '--members', `a=127.0.0.1:${port + 10_000}`, '--bootstrap', '--data', file('data'), '--http', url, '--users',
    '--certificate', file('a.pem'), '--authority', file('authority.pem'),
  ], 'ready: serves');
  [tokens.shop, tokens.bank, tokens.guest, tokens.lead, tokens.one] = await Promise.all([
    asAdmin('users', 'add', 'shop', '--write', 'shop/'),
    asAdmin('users', 'add', 'bank', '--read', 'bank'),
    asAdmin('users', 'add', 'guest', '--write', 'shop/'),
    asAdmin('users', 'add', 'lead', '--admin', 'shop/'),
    asAdmin('users', 'add', 'one', '--read', 'config/db', '--write', 'lock/inv'),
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
  await page.getByRole('row', { name: 'a leader' }).waitFor();
  assert.equal(await page.locator('main button:visible').count(), 0);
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

test('A permission for one name shows that name, and no action that it does not allow', async () => {
  await Promise.all(['config/db', 'config/db/pool', 'config/db2'].map((key) => asAdmin('set', key, `of ${key}`)));
  const { page } = await open();
  await signIn(page, tokens.one);
  await page.getByRole('button', { name: 'config/db/pool' }).waitFor();
  assert.deepEqual(await page.locator('tbody th').allTextContents(), ['config/db', 'config/db/pool']);
  await page.locator('tbody').getByRole('button', { name: 'config/db', exact: true }).click();
  await page.getByText('You have no permission to write "config/db".').waitFor();
  assert.equal(await page.getByLabel('Value', { exact: true }).inputValue(), 'of config/db');
  assert.equal(await page.getByRole('button', { name: /^(Save|Delete)/ }).count(), 0);

  const headers = { Authorization: `Bearer ${tokens.one}`, 'Paxos-Lock-Secret': crypto.randomUUID() };
  for (const name of ['inv', 'inv/2027'])
    assert.ok((await page.request.post(`${url}/v1/locks/${name}?timeout=1h`, { headers })).ok());
  await page.getByRole('link', { name: 'Locks' }).click();
  await page.getByRole('rowheader', { name: 'inv/2027' }).waitFor();
  assert.deepEqual(await page.locator('tbody th').allTextContents(), ['inv', 'inv/2027']);
  const statusOf = async (/** @type {string} */ query) => (await page.request.get(`${url}/v1/locks?${query}`, { headers })).status();
  assert.deepEqual(await Promise.all(['name=inv', 'name=in', 'prefix=inv', 'name=inv&after=a'].map(statusOf)), [200, 403, 403, 400]);

  await page.getByRole('link', { name: 'Decisions' }).click();
  await page.getByLabel('Name', { exact: true }).fill('config/db');
  await page.getByRole('button', { name: 'Look' }).click();
  await page.getByText('Nothing was decided').waitFor();
  assert.ok(await page.getByRole('button', { name: 'Propose' }).isHidden());
  await page.close();
});

test('Signing out ends the copies of the tab, but no other sign-in', async () => {
  const { page } = await open();
  const other = await page.context().newPage();
  await other.goto(page.url());
  await Promise.all([signIn(page, tokens.shop), signIn(other, tokens.bank)]);
  await page.getByRole('cell', { name: 'hot' }).waitFor();
  // A window that a page opens gets a copy of its sessionStorage, like a duplicated tab.
  const duplicate = async () => (await Promise.all([page.waitForEvent('popup'), page.evaluate(() => void window.open(location.href))]))[0];
  const [copy, typing] = [await duplicate(), await duplicate()];
  await copy.getByRole('cell', { name: 'hot' }).waitFor();
  await typeDraft(typing);

  await page.getByRole('button', { name: 'Sign out' }).click();

  for (const tab of [copy, typing]) {
    await tab.getByLabel('Token').waitFor();
    assert.doesNotMatch(await tab.locator('body').innerText(), /hot|shop/);
    assert.equal(await tab.evaluate(() => sessionStorage.getItem('token')), null);
  }
  await signIn(typing, tokens.shop);
  await typing.getByRole('cell', { name: 'hot' }).waitFor();
  assert.equal(await typing.getByLabel('Value', { exact: true }).inputValue(), 'unsaved');
  await other.reload();
  await other.getByRole('cell', { name: 'gold' }).waitFor();
  assert.ok(await other.getByRole('button', { name: 'New register' }).isHidden());
  await page.context().close();
});

test('A copy that keeps unsaved text after a sign-out sends nothing as the user of the certificate', async () => {
  const { page } = await open({ clientCertificates: [{ origin: url, certPath: file('admin.pem'), keyPath: file('admin.pem') }] });
  await page.getByText('Signed in as admin').waitFor();
  await page.evaluate((token) => sessionStorage.setItem('token', token), tokens.shop);
  await page.reload();
  await page.getByText('Signed in as shop').waitFor();
  const [copy] = await Promise.all([page.waitForEvent('popup'), page.evaluate(() => void window.open(location.href))]);
  await typeDraft(copy);
  /** @type {string[]} */
  const anonymous = [];
  copy.on('request', (request) => request.url().includes('/v1/') && !request.headers().authorization && anonymous.push(request.url()));

  await page.getByRole('button', { name: 'Sign out' }).click();
  // The list has tried to poll by the time that its rows are outdated.
  await copy.locator('tbody.outdated').waitFor({ state: 'attached' });

  assert.deepEqual(anonymous, []);
  await page.context().close();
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
