/** @import { Page } from 'playwright-core' */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePorts, start, startBrowser } from './harness.js';

const directory = mkdtempSync(join(tmpdir(), 'paxos-learn-'));

/** @type {Awaited<ReturnType<typeof start>>} */
let node;

/** @type {Awaited<ReturnType<typeof startBrowser>>} */
let browser;

/** @type {string} */
let url;

before(async () => {
  const port = await freePorts(1);
  url = `http://127.0.0.1:${port}`;
  [node, browser] = await Promise.all([
    start(['node', '--id', 'a', '--members', `a=127.0.0.1:${port + 10_000}`, '--bootstrap', '--data', directory, '--http', `127.0.0.1:${port}`], 'ready: serves'),
    startBrowser(),
  ]);
});

after(async () => {
  await browser?.close();
  await node?.stop();
  rmSync(directory, { recursive: true, force: true });
});

/**
 * Without movement, a step takes no time.
 * @param {string} hash
 */
const open = (hash) => browser.open(`${url}/${hash}`, { reducedMotion: 'reduce' });

/** @param {Page} page */
async function moveToTheEnd(page) {
  const position = page.getByLabel('Position');
  await position.fill(/** @type {string} */ (await position.getAttribute('max')));
}

test('The lesson about the second proposer is played to its end, and a recording shows what would happen otherwise', async () => {
  const { page, errors } = await open('#learn/17-the-second-proposer');
  await page.getByRole('heading', { name: 'Why the second proposer must adopt the first value' }).waitFor();
  await page.getByText('Chosen: nothing yet').waitFor();
  await page.keyboard.press('ArrowRight');
  await page.locator('.message', { hasText: 'Prepare' }).first().waitFor();
  await moveToTheEnd(page);
  await page.getByText('Chosen: blue').waitFor();

  await page.getByRole('button', { name: 'What if it did not?' }).click();
  await page.getByRole('heading', { name: 'What if b insisted on green?' }).waitFor();
  await moveToTheEnd(page);
  await page.getByText('This breaks the promise of Paxos').waitFor();
  assert.deepEqual(errors, []);
});

test('A beginner finds the first lesson from every other one', async () => {
  const { page, errors } = await open('#learn/44-raft-a-split-vote');
  await page.getByRole('link', { name: 'Start here' }).click();
  await page.getByRole('heading', { name: 'All goes well' }).waitFor();
  await page.getByText('1.b is higher than 1.a').waitFor();
  await page.getByRole('link', { name: 'Start here' }).waitFor({ state: 'hidden' });
  assert.deepEqual(errors, []);
});

test('The player moves the messages, and goes on by itself', async () => {
  const { page, errors } = await browser.open(`${url}/#learn/01-all-goes-well`);
  await page.getByLabel('Speed').selectOption('very fast');
  await page.getByRole('button', { name: 'Play' }).click();
  await page.getByText('Chosen: blue').waitFor();
  await page.getByRole('button', { name: 'Next lesson' }).waitFor();
  assert.deepEqual(errors, []);
});

test('A visitor crashes the first proposer, and another value is chosen', async () => {
  const { page, errors } = await open('#learn/01-all-goes-well/2');
  const node = (/** @type {string} */ id) => page.getByRole('region', { name: `Node ${id}` });
  await page.getByLabel('Speed').selectOption('very fast');
  await node('a').getByRole('button').click();
  await page.getByRole('button', { name: 'Crash it' }).click();
  await node('a').getByText('crashed').waitFor();
  await node('b').getByRole('button').click();
  await page.getByLabel('Value', { exact: true }).fill('red');
  await page.getByRole('button', { name: 'Propose this value' }).click();
  await page.getByText('Chosen: red').waitFor();

  // The address leads back to the same run.
  assert.match(page.url(), /crash%20a/);
  await page.reload();
  await page.getByText('Chosen: red').waitFor();
  await page.getByRole('button', { name: 'Back to the lesson' }).click();
  await page.getByText('Chosen: nothing yet').waitFor();
  assert.deepEqual(errors, []);
});

test('Multi-Paxos and Raft take the same faults side by side', async () => {
  const { page, errors } = await open('#learn/free-log~both');
  await page.getByLabel('Speed').selectOption('very fast');
  await page.getByRole('region', { name: 'Node a' }).first().getByRole('button').click();
  await page.getByRole('button', { name: 'Crash it' }).click();
  // One in each protocol.
  await page.waitForFunction(() => document.querySelectorAll('.node.down').length === 2);
  assert.deepEqual(errors, []);
});

test('The first lesson begins with the problem and the roles, and its arrows have names', async () => {
  const { page } = await open('#learn');
  assert.match(await page.locator('.story p').first().innerText(), /^The problem: /);
  assert.match(await page.locator('.story').innerText(), /A proposer is .*An acceptor is .*A promise is /s);
  await moveToTheEnd(page);
  assert.deepEqual([...new Set(await page.locator('.history text.name').allTextContents())], ['Prepare', 'Promise', 'Accept', 'Accepted', 'Chosen']);
});

test('On a phone, all three nodes are in sight, and no ballot is clipped', async () => {
  for (const place of ['', '/17-the-second-proposer/12']) {
    const { page } = await browser.open(`${url}/#learn${place}`, { viewport: { width: 360, height: 740 }, isMobile: true, reducedMotion: 'reduce' });
    await page.getByRole('region', { name: 'Node c' }).waitFor();
    const hidden = await page.evaluate(() => [...document.querySelectorAll('.node, .node .ballot')].filter((element) => {
      const box = element.getBoundingClientRect();
      const line = element.closest('li')?.getBoundingClientRect();
      return box.bottom > innerHeight || box.right > (line?.right ?? innerWidth) + .5;
    }).map((element) => element.textContent));
    assert.deepEqual(hidden, [], place);
  }
});
