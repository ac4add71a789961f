import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { paxos, startBrowser, startCluster } from './harness.js';

/** @type {Awaited<ReturnType<typeof startCluster>>} */
let cluster;

/** @type {Awaited<ReturnType<typeof startBrowser>>} */
let browser;

before(async () => {
  browser = await startBrowser();
  cluster = await startCluster(3, { zooKeeper: true });
});

after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** @param {string} args */
const command = (args) => paxos(...args.split(' '), '--endpoints', cluster.endpoints);

async function leader() {
  const status = await (await fetch(`${cluster.urls[0]}/v1/status`)).json();
  return status.leader?.id;
}

test('The first view says who leads, and shows all nodes', async () => {
  const { page, errors } = await browser.open(cluster.urls[0]);
  await page.getByRole('heading', { name: /^Node [abc] is the leader$/ }).waitFor();
  await page.getByText('All 3 voters are connected.').waitFor();
  assert.equal(await page.locator('table.nodes tbody tr').count(), 3);
  await page.getByText('All nodes that are up hear each other.').waitFor();
  assert.deepEqual(await page.locator('.axis-name').allTextContents(), ['calls per second', 'minutes ago', 'milliseconds', 'minutes ago']);
  await page.locator('.events li', { hasText: 'leads, ballot' }).first().waitFor();
  assert.deepEqual(errors, []);
});

test('Registers are written with compare-and-set, and changes appear by themselves', async () => {
  const { page, errors } = await browser.open(`${cluster.urls[0]}/#data`);
  await page.getByRole('button', { name: 'New register' }).click();
  await page.getByLabel('Key', { exact: true }).fill('shop/<b>tea</b>');
  await page.getByLabel('Value').fill('one');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved as version').waitFor();
  // The name appears as text, not as HTML.
  await page.getByRole('button', { name: 'shop/<b>tea</b>' }).waitFor();

  await page.getByLabel('Value').fill('three');
  await command('set shop/<b>tea</b> two');
  await page.getByRole('cell', { name: 'two' }).waitFor();
  await page.getByText('Somebody has changed it.').waitFor();
  await page.getByRole('button', { name: 'Keep mine' }).click();
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved as version').waitFor();
  assert.equal(await command('get shop/<b>tea</b>'), 'three\n');

  page.once('dialog', (dialog) => dialog.accept());
  await page.getByRole('button', { name: 'Delete' }).click();
  await page.getByText('There are no registers yet.').waitFor();
  assert.deepEqual(errors, []);
});

test('a saved key stays in its session, which an operator can end', async () => {
  const url = `${cluster.urls[0]}/v1/registers/workers/a`;
  const { id } = await (await fetch(`${cluster.urls[0]}/v1/sessions?timeout=1h`, { method: 'POST' })).json();
  await fetch(`${url}?session=${id}`, { method: 'PUT', body: 'first' });
  const { page } = await browser.open(`${cluster.urls[0]}/#data`);
  await page.getByRole('cell', { name: `session ${id}` }).waitFor();
  await page.getByRole('button', { name: 'workers/a' }).click();
  assert.ok(await page.getByLabel(`Delete it when session ${id} ends`).isChecked());
  assert.equal(await page.getByLabel('Delete it after').getAttribute('placeholder'), 'when its session ends');
  await page.getByLabel('Value').fill('second');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved as version').waitFor();
  const saved = await fetch(url);
  assert.deepEqual([await saved.text(), saved.headers.get('Paxos-Session')], ['second', String(id)]);

  await page.getByRole('link', { name: 'Sessions' }).click();
  await page.getByRole('row', { name: `${id}` }).getByText('workers/a').waitFor();
  page.once('dialog', (dialog) => dialog.accept());
  await page.getByRole('button', { name: `End session ${id}` }).click();
  await page.getByText('Deleted keys: 1.').waitFor();
  assert.equal((await fetch(url)).status, 404);
});

test('Saving a register changes only what the visitor has changed', async () => {
  const url = (/** @type {string} */ key) => `${cluster.urls[0]}/v1/registers/edit/${key}`;
  const stored = async (/** @type {string} */ key) => {
    const response = await fetch(url(key));
    return { bytes: Buffer.from(await response.arrayBuffer()), ttl: Number(response.headers.get('Paxos-TTL')) };
  };
  const binary = Buffer.from([0xff, 0, 0x0d, 0xfe]);
  await fetch(`${url('text')}?ttl=1h`, { method: 'PUT', body: '\uFEFFa\r\nb\nc\r\n' });
  await fetch(url('binary'), { method: 'PUT', body: binary });
  const { page } = await browser.open(`${cluster.urls[0]}/#data`);
  const ttl = page.getByLabel('Delete it after');
  const save = async (/** @type {string} */ answer) => {
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText(answer).waitFor();
  };

  await page.getByRole('button', { name: 'edit/text' }).click();
  await page.getByLabel('Value').fill('a\nB\nc\n');
  assert.match(await ttl.inputValue(), /^(1h 0m|5\dm \d+s)$/);
  await save('Saved as version');
  const text = await stored('text');
  assert.equal(text.bytes.toString(), '\uFEFFa\r\nB\nc\r\n');
  assert.ok(text.ttl > 0 && text.ttl <= 3600, `${text.ttl}`);

  await page.getByRole('button', { name: 'edit/binary' }).click();
  await page.getByText('Saving keeps its bytes.').waitFor();
  await ttl.fill('soon');
  await save("'soon' is no time");
  await ttl.fill(' 2h ');
  await save('Saved as version');
  const saved = await stored('binary');
  assert.deepEqual(saved.bytes, binary);
  assert.ok(saved.ttl > 3600);
  await Promise.all(['text', 'binary'].map((key) => fetch(url(key), { method: 'DELETE' })));
});

test('The table shows the time to live of a register, also after a write', async () => {
  const url = `${cluster.urls[0]}/v1/registers/expiring`;
  await fetch(`${url}?ttl=60h`, { method: 'PUT', body: 'first' });
  const { page, errors } = await browser.open(`${cluster.urls[0]}/#data`);
  const cell = page.getByRole('row', { name: 'expiring' }).locator('[data-name="Time to live"]');
  await cell.getByText('2d 11h').waitFor();
  await fetch(`${url}?ttl=84h`, { method: 'PUT', body: 'second' });
  await cell.getByText('3d').waitFor();
  await fetch(url, { method: 'PUT', body: 'third' });
  await cell.getByText('–').waitFor();
  await fetch(url, { method: 'DELETE' });
  assert.deepEqual(errors, []);
});

test('The first proposal of a name wins', async () => {
  const { page, errors } = await browser.open(`${cluster.urls[1]}/#data/decisions`);
  await page.getByLabel('Name').fill('t-shirt/color');
  await page.getByRole('button', { name: 'Look' }).click();
  await page.getByLabel('Your proposal').fill('red');
  await command('decide t-shirt/color blue');
  await page.getByRole('button', { name: 'Propose' }).click();
  await page.getByText('Another proposal was first.').waitFor();
  await page.getByRole('status').getByText('blue', { exact: true }).waitFor();
  await page.getByRole('row', { name: 't-shirt/color blue' }).waitFor();
  // The question for the undecided name was answered with 404.
  assert.deepEqual(errors.filter((error) => !error.includes('404')), []);
});

test('A prefix is deleted after a confirmation', async () => {
  await Promise.all(['old/1', 'old/2', 'older'].map((key) => command(`set ${key} v`)));
  const { page, errors } = await browser.open(`${cluster.urls[0]}/#data`);
  await page.getByRole('searchbox', { name: 'Keys that begin with' }).fill('old/');
  await page.getByRole('button', { name: 'Delete all of these' }).click();
  await page.getByRole('button', { name: 'Delete them' }).click();
  await page.getByText('Deleted registers: 2').waitFor();
  await page.getByText('No key begins with this.').waitFor();
  assert.deepEqual(errors, []);
});

test('The tree of ZooKeeper is shown', async () => {
  const { page, errors } = await browser.open(`${cluster.urls[1]}/#data/znodes`);
  await page.getByRole('link', { name: 'zookeeper', exact: true }).click();
  await page.getByRole('link', { name: 'quota' }).click();
  await page.getByText('It has no children.').waitFor();
  await page.goBack();
  await page.reload();
  await page.getByRole('listitem').getByRole('link', { name: 'quota' }).waitFor();
  assert.deepEqual(errors, []);
});

test('A change of the members is explained before it is made', async () => {
  const { page, errors } = await browser.open(`${cluster.urls[0]}/#operate`);
  await page.getByText(/--id d .*--members a=127\.0\.0\.1:\d+,b=127\.0\.0\.1:\d+,c=127\.0\.0\.1:\d+ --join/).waitFor();
  await page.locator('[data-action=remove]').first().click();
  await page.getByText('The cluster goes from 3 to 2 voters.').waitFor();
  await page.getByRole('button', { name: 'Cancel' }).click();

  // Each further keydown is a repeat of the held key.
  await page.locator('[data-action=remove]').first().focus();
  for (let i = 0; i < 5; i++)
    await page.keyboard.down('Enter');
  await page.keyboard.up('Enter');
  await page.getByRole('heading', { name: 'Remove a?' }).waitFor();
  assert.equal(await page.evaluate(() => document.activeElement?.textContent), 'Cancel');
  const remove = page.getByRole('button', { name: 'Remove', exact: true });
  const { x = 0, y = 0 } = await remove.boundingBox() ?? {};
  await page.keyboard.press('Enter');
  await page.mouse.move(x + 5, y + 5);
  await page.locator('[data-action=remove]').first().press('Enter');
  assert.ok(((await remove.boundingBox())?.x ?? 0) > x + 5);
  await page.getByRole('button', { name: 'Cancel' }).click();

  const target = await page.locator('[data-action=lead]').first().getAttribute('data-id');
  await page.locator('[data-action=lead]').first().click();
  await page.getByText(`paxos leader transfer ${target} --endpoints ${cluster.urls[0]}`).waitFor();
  await page.getByText(`Only the group default moves to ${target}.`).waitFor();
  await page.getByRole('button', { name: 'Make leader', exact: true }).click();
  await page.getByText(`Node ${target} is the leader now.`).waitFor();
  assert.deepEqual(errors, []);
});

test('The page can be used with the keyboard alone', async () => {
  const { page } = await browser.open(cluster.urls[0]);
  await page.getByRole('heading', { name: /is the leader/ }).waitFor();
  const focused = () => page.evaluate(() => document.activeElement?.textContent);
  await page.keyboard.press('Tab');
  assert.equal(await focused(), 'Skip to the content');
  for (const name of ['paxos', 'Cluster', 'Data']) {
    await page.keyboard.press('Tab');
    assert.equal(await focused(), name);
  }
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'New register' }).press('Enter');
  await page.keyboard.type('typed');
  await page.keyboard.press('Tab');
  await page.keyboard.type('text');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await page.getByText('Saved as version').waitFor();
  assert.equal(await command('get typed'), 'text\n');
});

test('A save whose connection breaks is repeated at another node, once the first copy is no longer fresh', async () => {
  const { page } = await browser.open(`${cluster.urls[0]}/#data`);
  /** @type {Record<string, string>[]} */
  const copies = [];
  await page.route('**/v1/registers/repeated', (route) => {
    const isFirstCopy = route.request().method() === 'PUT' && copies.push(route.request().headers()) === 1;
    return isFirstCopy ? route.abort() : route.continue();
  });
  // The page knows the other nodes from their status.
  await page.getByRole('link', { name: 'Cluster' }).click();
  await page.getByText('All nodes that are up hear each other.').waitFor();
  await page.getByRole('link', { name: 'Data' }).click();
  await page.getByRole('button', { name: 'New register' }).click();
  await page.getByLabel('Key', { exact: true }).fill('repeated');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved as version').waitFor();

  assert.deepEqual(copies.map((headers) => 'paxos-clock' in headers), [true, true]);
  assert.deepEqual(copies.map((headers) => Number(headers['paxos-repeated-within']) >= 2000), [false, true]);
  await page.close();
});

test('No view is wider than a phone', async () => {
  const { page } = await browser.open(cluster.urls[0], { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true });
  for (const view of ['cluster', 'data', 'data/decisions', 'data/locks', 'data/znodes', 'operate']) {
    await page.goto(`${cluster.urls[0]}/#${view}`);
    await page.locator('main .panel').first().waitFor();
    await page.getByText('Loading…').first().waitFor({ state: 'hidden' });
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, view);
  }
});

test('If the leader is killed, the page goes on with another node and shows the new leader', async () => {
  const killed = await leader();
  // The node calls itself 127.0.0.1.
  const url = cluster.urlOf(killed).replace('127.0.0.1', 'localhost');
  const { page } = await browser.open(url);
  await page.getByRole('heading', { name: `Node ${killed} is the leader`, exact: true }).waitFor();
  await cluster.kill(killed);
  await page.getByText(`${new URL(url).host} is away. The page goes on with`).waitFor();
  await page.getByRole('heading', { name: new RegExp(`^Node [^${killed}] is the leader, and node ${killed} is away$`) }).waitFor();
  await page.getByText('The cluster still serves reads and writes').waitFor();
  await page.locator('.events li', { hasText: `because ${killed} is not heard` }).first().waitFor();

  // The page still writes, at a node that it was not loaded from.
  await page.getByRole('link', { name: 'Data' }).click();
  await page.getByRole('button', { name: 'New register' }).click();
  await page.getByLabel('Key', { exact: true }).fill('after');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved as version').waitFor();

  const restarted = await cluster.restart(killed);
  await page.getByText(`Connected to node ${killed}`).waitFor();
  await page.getByRole('link', { name: 'Cluster' }).click();
  await page.getByText('All 3 voters are connected.').waitFor();
  await restarted.stop();
});
