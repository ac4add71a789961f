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
  browser = await startBrowser();
  node = await start([
    'node', '--id', 'a', '--members', `a=127.0.0.1:${port + 10_000}`, '--bootstrap', '--data', directory, '--http', `127.0.0.1:${port}`,
  ], 'ready: serves');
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

test('Side by side, an action applies at the frame that the visitor sees', async () => {
  const { page, errors } = await open('#learn/25-leader-cut-off-and-back~both/2');
  await page.getByRole('button', { name: /^Promise.* from b to a/ }).click();
  await page.getByRole('button', { name: 'Lose all messages from b to a' }).click();
  await page.getByText('This is your own run').waitFor();
  await page.getByLabel('Position').fill('3');
  await page.locator('.story').getByText('The Promise from b to a is lost.').waitFor();
  await page.reload();
  await page.locator('.story').getByText('The Promise from b to a is lost.').waitFor();

  await page.getByRole('region', { name: 'Node c' }).last().getByRole('button').click();
  await page.getByRole('button', { name: 'Crash it' }).click();
  await page.waitForURL(/crash%20c/);
  await page.getByLabel('Position').fill('4');
  assert.equal(await page.locator('.node.down').count(), 2);
  assert.match(page.url(), /both\/2~4\/drop[^/]*\/crash%20c/);
  await moveToTheEnd(page);
  assert.equal(await page.locator('.story').getByText('The result:').count(), 2);
  assert.deepEqual(errors, []);
});

test('A message that is about to arrive, and the later of two equal ones, can be lost', async () => {
  const { page, errors } = await browser.open(`${url}/#learn/01-all-goes-well/1`);
  const prepare = page.getByRole('button', { name: /^Prepare.* from a to b/ });
  await prepare.waitFor();
  // The click directly follows the step, so the message is still on its way.
  await prepare.evaluate(async (message) => {
    document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 'ArrowRight', bubbles: true }));
    await new Promise((resolve) => setTimeout(resolve));
    /** @type {HTMLElement} */ (message).click();
  });
  assert.equal(await page.getByLabel('Position').inputValue(), '1');
  await page.getByRole('button', { name: 'Deliver it twice' }).click();
  await page.waitForURL(/duplicate/);
  await page.getByLabel('Position').fill('2');

  await prepare.nth(1).click();
  await page.getByRole('button', { name: 'Lose it' }).click();
  await page.waitForURL(/drop[^/]*%202/);
  await page.getByLabel('Position').fill('3');
  await page.locator('.story').getByText('The Prepare from a to b is lost.').waitFor();
  assert.deepEqual([await prepare.count(), errors], [1, []]);
});

test('The view recovers after an outage, and Back returns to the lesson before', async () => {
  const { page } = await open('#cluster');
  await page.getByText('Connected to node a').waitFor();
  await page.route('**/v1/**', (route) => route.abort());
  await page.getByRole('link', { name: 'Learn' }).click();
  await page.getByRole('alert').getByText('No node answers').waitFor();
  await page.unrouteAll();
  await page.getByRole('heading', { name: 'All goes well' }).waitFor();
  assert.equal(await page.getByRole('alert').innerText(), '');

  for (const name of ['17-the-second-proposer', '41-raft-a-leader-is-elected']) {
    await page.getByLabel('Lesson').selectOption(name);
    await page.waitForURL(new RegExp(name));
  }
  await page.goBack();
  await page.getByRole('heading', { name: 'Why the second proposer must adopt the first value' }).waitFor();
});

test('On a phone, the player and the narration share the screen, and no role is cut off', async () => {
  const viewport = { width: 390, height: 740 };
  const { page } = await browser.open(`${url}/#learn/41-raft-a-leader-is-elected/6`, { viewport, reducedMotion: 'reduce' });
  await page.getByRole('region', { name: 'Node S1' }).waitFor();
  for (const part of [page.getByRole('button', { name: 'Play' }), page.locator('.story p').first()]) {
    const { y = -1, height = 0 } = await part.boundingBox() ?? {};
    assert.ok(y >= 0 && y + height <= viewport.height, `${part} is at ${y}.`);
  }
  const isWhole = await page.locator('.node .name small').evaluateAll((roles) => roles.map((role) => role.scrollWidth <= role.clientWidth));
  assert.deepEqual([...new Set(isWhole)], [true]);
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

test('A lesson ends with its result, and Play at the end plays it again', async () => {
  const { page, errors } = await open('#learn/41-raft-a-leader-is-elected/999');
  await page.locator('.story').getByText('The result: S2 leads.').waitFor();
  // The player replaces the sentence after a moment, so the page itself must look for it.
  const isAtFirstStep = page.waitForFunction(() => document.querySelector('.story')?.textContent?.includes('S2 has heard from no leader'));
  await Promise.all([isAtFirstStep, page.getByRole('button', { name: 'Play' }).click()]);
  await page.getByRole('button', { name: 'Pause' }).click();
  assert.deepEqual(errors, []);
});

test('The actions on a message or a card come into view, and no message covers another one or a name', async () => {
  for (const viewport of [{ width: 390, height: 740 }, { width: 1280, height: 800 }]) {
    const { page } = await browser.open(`${url}/#learn/41-raft-a-leader-is-elected/10`, { viewport, reducedMotion: 'reduce' });
    await page.locator('.message').first().waitFor();
    const covered = await page.evaluate(() => [...document.querySelectorAll('.message, .node .name')].flatMap((one, i, all) =>
      all.slice(i + 1).filter((other) => {
        const [a, b] = [one.getBoundingClientRect(), other.getBoundingClientRect()];
        return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
      }).map((other) => `${one.textContent} and ${other.textContent}`)));
    assert.deepEqual(covered, []);

    const isInView = (/** @type {string} */ name) => page.getByRole('button', { name }).evaluate((button) => {
      const { x, y, width, height } = button.getBoundingClientRect();
      return document.elementFromPoint(x + width / 2, y + height / 2) === button;
    });
    await page.locator('.message').first().click();
    assert.ok(await isInView('Lose it'));
    await page.getByRole('button', { name: 'Close' }).click();
    await page.getByRole('region', { name: 'Node S1' }).locator('.disk li').first().click();
    assert.ok(await isInView('Crash it'));
    await page.close();
  }
});

test('On a phone, a card shows only whole entries', async () => {
  const { page } = await browser.open(`${url}/#learn/43`, { viewport: { width: 390, height: 740 } });
  await page.getByRole('region', { name: 'Node S1' }).waitFor();
  await moveToTheEnd(page);
  const entries = await page.locator('.log li').evaluateAll((all) => all.map((entry) => entry.scrollWidth <= entry.clientWidth
    && entry.getBoundingClientRect().right <= (entry.closest('.node')?.getBoundingClientRect().right ?? 0)));
  assert.deepEqual([...new Set(entries)], [true]);
});

test('A shared address keeps the whole run after a rewind, and a truncated one plays what is left', async () => {
  const { page, errors } = await open('#learn/01-all-goes-well/1');
  await page.getByRole('button', { name: /^Prepare.* from a to c/ }).click();
  await page.getByRole('button', { name: 'Lose it' }).click();
  await page.getByRole('button', { name: 'Back to the lesson' }).waitFor();
  await page.getByRole('button', { name: 'To the beginning' }).click();

  const { page: other } = await open(new URL(page.url()).hash);
  await other.getByRole('button', { name: 'Back to the lesson' }).waitFor();
  assert.equal(await other.getByLabel('Position').inputValue(), '0');
  await other.getByLabel('Position').fill('2');
  await other.locator('.story').getByText('The Prepare from a to c is lost.').waitFor();
  assert.deepEqual(errors, []);

  const { hash } = new URL(other.url());
  for (const end of ['/crash%2', '/cra']) {
    const { page: cut } = await open(hash + end);
    await cut.getByText('This link is incomplete or damaged.').waitFor();
    await cut.locator('.story').getByText('The Prepare from a to c is lost.').waitFor();
  }
});

test('A run of a visitor refuses a value that would be cut, and stops if no node answers', async () => {
  const { page, errors } = await open('#learn/free-decision');
  await page.getByRole('region', { name: 'Node a' }).click();
  const value = page.getByLabel('Value', { exact: true });
  await value.fill('x #y');
  await value.press('Enter');
  assert.match(await value.evaluate((input) => /** @type {HTMLInputElement} */ (input).validationMessage), /begins a comment/);

  await page.route('**/v1/scenarios', (route) => route.abort());
  await page.getByRole('button', { name: 'Play' }).click();
  await page.getByRole('alert').getByText('No node answers').waitFor();
  await page.getByRole('button', { name: 'Play' }).waitFor();
  assert.equal(await value.inputValue(), 'x #y');
  assert.deepEqual(errors.filter((error) => !error.includes('ERR_FAILED')), []);
});

test('The skip link stays in its view', async () => {
  for (const view of ['data', 'operate', 'learn']) {
    const { page } = await open(`#${view}`);
    await page.locator(`.view.${view}`).waitFor();
    await page.getByRole('link', { name: 'Skip to the content' }).press('Enter');
    assert.equal(await page.evaluate(() => document.activeElement?.id), 'main');
    assert.ok(new URL(page.url()).hash.startsWith(`#${view}`), page.url());
    await page.close();
  }
});
