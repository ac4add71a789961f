/** @import { Page } from 'playwright-core' */
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';
import { startBrowser, startCluster } from './harness.js';

/** @type {Awaited<ReturnType<typeof startCluster>>} */
let cluster;

/** @type {Awaited<ReturnType<typeof startBrowser>>} */
let browser;

/** @type {{ page: Page, errors: string[] }[]} */
const opened = [];

before(async () => {
  browser = await startBrowser();
  cluster = await startCluster(1);
});

afterEach(async () => {
  for (const { page, errors } of opened.splice(0)) {
    await page.context().close();
    assert.deepEqual(errors.filter((error) => !error.startsWith('Failed to load resource')), []);
  }
});

after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** @type {(path: string, method?: string, body?: string) => Promise<Response>} */
const api = (path, method, body) => fetch(`${cluster.urls[0]}/v1/${path}`, { method, body });

/** @param {string[]} keys */
async function put(...keys) {
  const body = JSON.stringify({ then: keys.map((key) => ({ op: 'put', key, text: 'stored' })) });
  const headers = { 'Content-Type': 'application/json' };
  assert.ok((await fetch(`${cluster.urls[0]}/v1/transactions`, { method: 'POST', body, headers })).ok);
}

/** @param {string} key */
async function stored(key) {
  const response = await api(`registers/${key}`);
  const [ttl, session] = ['Paxos-TTL', 'Paxos-Session'].map((name) => response.headers.get(name));
  return response.ok ? { text: await response.text(), ttl, session } : null;
}

/** @param {string} hash */
async function open(hash = 'data') {
  const tab = await browser.open(`${cluster.urls[0]}/#${hash}`);
  opened.push(tab);
  const { page } = tab;
  return {
    page,
    button: (/** @type {string} */ name) => page.getByRole('button', { name, exact: true }),
    see: (/** @type {string | RegExp} */ text) => page.getByText(text).first().waitFor(),
    prefix: page.getByRole('searchbox', { name: 'Keys that begin with' }),
    key: page.getByLabel('Key', { exact: true }),
    value: page.getByLabel('Value'),
    ttl: page.getByLabel('Delete it after'),
    rows: page.locator('tbody tr'),
  };
}

/**
 * Does something that must cause a question, answers it, and returns its type and text.
 * @param {Page} page
 * @param {'accept' | 'dismiss'} answer
 * @param {() => Promise<unknown>} act
 */
async function asked(page, answer, act) {
  const question = page.waitForEvent('dialog').then(async (dialog) => {
    await dialog[answer]();
    return `${dialog.type()}: ${dialog.message()}`;
  });
  return (await Promise.all([question, act()]))[0];
}

/**
 * Holds the page's requests with this method back. Returns the function that lets them pass.
 * @param {Page} page
 * @param {string} method
 */
async function hold(page, method) {
  let release = () => {};
  const released = new Promise((resolve) => release = () => resolve(undefined));
  await page.route(/\/v1\/registers/, async (route) => {
    if (route.request().method() === method)
      await released;
    await route.fallback();
  });
  return release;
}

test('A page of registers follows its data, and an empty page is not an empty store', async () => {
  const keys = Array.from({ length: 110 }, (_, i) => `list/${String(i).padStart(3, '0')}`);
  await put(keys[0]);
  const { page, button, see, prefix, rows } = await open();
  await prefix.fill('list/');
  await button('list/000').waitFor();
  // The page does not compare an answer with an outdated one, so no answer may age on a slow machine.
  await page.evaluate(() => {
    const now = Date.now();
    Date.now = () => now;
  });
  await put(...keys.slice(1, 60));
  await put(...keys.slice(60));
  await button('list/049').waitFor();
  assert.equal(await rows.count(), 50);

  await api('registers?prefix=list/00', 'DELETE');
  await button('list/059').waitFor();
  await see('gone list/009');
  await page.setViewportSize({ width: 390, height: 800 });
  const tabs = await page.locator('nav.parts a:visible').evaluateAll((links) => links.map((link) => link.getBoundingClientRect().top));
  assert.equal(new Set(tabs).size, 1);
  await button('list/050').click();
  await see(/^Register list\/050, version \d+$/);
  await button('Close').click();
  const top = (await button('list/050').boundingBox())?.y ?? -1;
  assert.ok(top >= 0 && top < 800, `The row is at ${top}.`);
  await button('Next').click();
  await button('list/109').waitFor();
  assert.equal(await page.locator('.events li').count(), 0);
  await page.reload();
  await button('list/109').waitFor();
  assert.equal(await prefix.inputValue(), 'list/');

  await Promise.all(['06', '07', '08', '09', '1'].map((part) => api(`registers?prefix=list/${part}`, 'DELETE')));
  await button('list/010').waitFor();
  assert.ok(await button('Previous').isDisabled());
});

test('Rows are marked while their answer is late, and go when it fails', async () => {
  await put('late/a');
  const { page, button, see, prefix, rows } = await open('data/?registers.prefix=late/');
  await button('late/a').waitFor();
  const release = await hold(page, 'GET');
  await see(/^As of \d+ s ago\./);
  await prefix.fill('late');
  assert.equal(await rows.count(), 0);
  release();
  await button('late/a').waitFor();

  for (const status of [503, 403]) {
    await page.route(/\/v1\/registers/, (route) => route.fulfill({ status, json: { detail: `The reason for ${status}.` } }));
    await see(`The reason for ${status}.`);
    assert.equal(await rows.count(), 0);
    assert.ok(await button('Delete all of these').isHidden());
  }
});

test('A session leaves the list when it ends, and End belongs to the row that moves up', async () => {
  const create = async () => (await (await api('sessions?timeout=1h', 'POST')).json()).id;
  const ids = [await create(), await create()];
  const { page, button, see, rows } = await open('data/sessions');
  await rows.nth(1).waitFor();
  const first = Number(await rows.first().locator('th').textContent());
  const second = ids.find((id) => id !== first);
  await api(`sessions/${first}`, 'DELETE');
  await rows.nth(1).waitFor({ state: 'detached' });
  await asked(page, 'accept', () => button(`End session ${second}`).click());
  await see(`Session ${second} has ended.`);
  await see('There are no sessions.');
});

test('A save reports whether it may have happened', async () => {
  const { page, button, see, key, value } = await open();
  await button('New register').click();
  await key.fill('outcome');
  await key.press('Enter');
  await page.keyboard.type('mine');
  assert.equal(await value.inputValue(), 'mine');
  await page.route('**/*', (route) => route.abort());
  await button('Save').click();
  await see('Not saved. No node answers.');
  await page.unrouteAll();
  assert.equal(await stored('outcome'), null);

  await page.route(/\/v1\/registers\/outcome/, (route) => route.fetch().then(() => route.abort()));
  const release = await hold(page, 'GET');
  await button('Save').click();
  await see('may have happened');
  await page.route(/\/v1\/registers\/outcome/, (route) => route.continue());
  await button('Save').click();
  await see('perhaps by your earlier save');
  release();
  await see('Saved as version');
  assert.ok(await button('Keep mine').isHidden());
});

test('After a conflict, a new register has the key and the lifetime in the form', async () => {
  const { id } = await (await api('sessions?timeout=1h', 'POST')).json();
  await api(`registers/taken?ttl=1h&session=${id}`, 'PUT', 'x'.repeat(600));
  const { page, button, see, key, value, ttl } = await open();
  const collide = async () => {
    await button('New register').click();
    await key.fill('taken');
    await value.fill('mine');
    await button('Save').click();
    await see(`It ends with session ${id} now.`);
  };
  await collide();
  await button('Keep mine').click();
  await key.fill('taken ');
  await button('Save').click();
  await see('Saved as version');
  assert.deepEqual(await stored('taken%20'), { text: 'mine', ttl: null, session: null });

  await collide();
  await button('Keep mine').click();
  await button('Save').click();
  await see('Saved as version');
  assert.deepEqual(await stored('taken'), { text: 'mine', ttl: null, session: null });

  for (const text of ['first', 'second']) {
    await value.fill(text);
    assert.equal(await page.getByText('Saved as version').count(), 0);
    await ttl.fill('7200');
    const [request] = await Promise.all([page.waitForRequest((sent) => sent.method() === 'PUT'), button('Save').click()]);
    assert.equal(new URL(request.url()).search, '?ttl=7200');
    await page.waitForFunction(() => /^[12]h \d+m$/.test(/** @type {HTMLInputElement} */ (document.getElementById('ttl')).value));
  }
  await api(`sessions/${id}`, 'DELETE');

  await ttl.fill('0m 2s');
  await button('Save').click();
  await see('Register taken is gone');
  assert.deepEqual([await button('Delete').isHidden(), await button('Discard my text').isVisible()], [true, true]);
  await button('Keep mine').click();
  assert.equal(await ttl.inputValue(), '0m 2s');
  const [response] = await Promise.all([page.waitForResponse((got) => got.request().method() === 'PUT'), button('Save').click()]);
  assert.deepEqual([new URL(response.url()).search, response.ok()], ['?ttl=0m2s', true]);
});

test('Fields that the visitor has not changed follow the register, and a conflict shows what differs', async () => {
  const { id } = await (await api('sessions?timeout=1h', 'POST')).json();
  const long = Array.from({ length: 100 }, (_, i) => `line ${i}`).join('\n');
  await api(`registers/follows?ttl=1h&session=${id}`, 'PUT', 'first');
  const { page, button, see, value, ttl } = await open('data/?registers.prefix=follows');
  await button('follows').click();
  await page.getByLabel(`Delete it when session ${id} ends`).waitFor();
  await api(`registers/follows?ttl=1h&session=${id}`, 'PUT', `${long} old`);
  await see('which you see now');
  assert.equal(await value.inputValue(), `${long} old`);

  await value.fill(`mine ${long} old`);
  await api('registers/follows', 'PUT', `${long} new`);
  await see('It has no time to live any more.');
  await see(`It does not end with session ${id} any more.`);
  assert.deepEqual(await page.locator('.differences :is(del, ins)').allTextContents(), ['old', 'new']);
  assert.equal(await ttl.inputValue(), '');
  await button('Keep mine').click();
  await button('Save').click();
  await see('Saved as version');
  assert.deepEqual(await stored('follows'), { text: `mine ${long} old`, ttl: null, session: null });

  await ttl.fill('2h');
  await api('registers/follows', 'PUT', 'theirs');
  await button('Keep mine').click();
  await button('Save').click();
  await see('Saved as version');
  const now = await stored('follows');
  assert.deepEqual([now?.text, Number(now?.ttl) > 3600], ['theirs', true]);

  // Neither the time of an earlier save nor an undone edit counts as a change.
  await value.fill('undone');
  await api('registers/follows', 'DELETE');
  await see('Register follows is gone');
  await api('registers/follows', 'PUT', 'permanent');
  await see('Somebody has changed it.');
  assert.equal(await ttl.inputValue(), '');
  await value.fill('theirs');
  await page.waitForFunction(() => document.querySelector('textarea')?.value === 'permanent');
  await api(`sessions/${id}`, 'DELETE');
});

test('Neither a resting pointer nor a held key discards text', async () => {
  await api('registers/rests?ttl=1h', 'PUT', 'stored');
  const { page, button, see, value } = await open('data/?registers.prefix=rests');
  await button('rests').click();
  await value.fill('mine');
  await button('Save').hover();
  await api('registers/rests', 'DELETE');
  await see('Register rests is gone');
  await page.mouse.down();
  await page.mouse.up();
  await see('Not saved. "rests" has changed');

  // Without a listener, a question would be answered with no.
  let questions = 0;
  page.on('dialog', () => questions++);
  await button('Discard my text').focus();
  for (let i = 0; i < 5; i++)
    await page.keyboard.down('Enter');
  assert.equal(questions, 0);
  assert.match(await asked(page, 'dismiss', () => page.keyboard.up('Enter')), /Discard the text/);

  await button('Keep mine').click();
  await button('Save').click();
  await see('Saved as version');
  assert.deepEqual(await stored('rests'), { text: 'mine', ttl: null, session: null });
});

test('A decision and a new register have exactly the pasted bytes', async () => {
  const { page, button, see, prefix, value } = await open('data/decisions');
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  const bytesAt = async (/** @type {string} */ path) => Buffer.from(await (await api(path)).arrayBuffer());
  const paste = async (/** @type {string} */ text) => {
    await page.evaluate((copied) => navigator.clipboard.writeText(copied), text);
    await page.keyboard.press('ControlOrMeta+V');
  };
  const texts = ['one\ntwo\n', '\uFEFFone\r\ntwo\nthree\r\n '];
  for (const [i, text] of texts.entries()) {
    await page.getByLabel('Name', { exact: true }).fill(`pasted/${i}`);
    await button('Look').click();
    await page.getByLabel(`Your proposal for pasted/${i}`).focus();
    await paste(text);
    await button('Propose').click();
    await see(`Your value is decided for pasted/${i}`);
    assert.deepEqual(await bytesAt(`decisions/pasted/${i}`), Buffer.from(text));
  }

  await page.getByLabel('Name', { exact: true }).fill('pasted/again');
  await button('Look').click();
  await page.getByLabel('Your proposal for pasted/again').focus();
  await paste('a\r\nb');
  await page.keyboard.press('ControlOrMeta+A');
  await page.keyboard.type('x\ny\n');
  await see('The proposal begins or ends with a space or a line break');
  await button('Propose').click();
  await see('Your value is decided for pasted/again');
  assert.deepEqual(await bytesAt('decisions/pasted/again'), Buffer.from('x\ny\n'));

  await page.getByRole('link', { name: 'Registers' }).click();
  await prefix.fill('pas');
  await button('New register').click();
  await page.keyboard.type('ted');
  await value.focus();
  await paste(texts[1]);
  await page.keyboard.press('ControlOrMeta+A');
  await paste('other\ntext');
  await page.keyboard.press('ControlOrMeta+Z');
  await button('Save').click();
  await see('Saved as version');
  assert.deepEqual(await bytesAt('registers/pasted'), Buffer.from(texts[1]));
});

test('A list keeps its prefix across the tabs and the focus across its pages, and explains a prefix that is too long', async () => {
  await put(...Array.from({ length: 60 }, (_, i) => `turn/${i + 10}`));
  const { page, button, prefix } = await open('data/?registers.prefix=turn/');
  await button('turn/10').waitFor();
  await button('Next').press('Enter');
  await button('turn/69').waitFor();
  assert.equal(await page.evaluate(() => document.activeElement?.textContent), 'Next');
  for (const name of ['Locks', 'Sessions', 'Registers'])
    await page.getByRole('link', { name }).click();
  await button('turn/69').waitFor();
  assert.equal(await prefix.inputValue(), 'turn/');

  await prefix.fill('x'.repeat(600));
  await page.getByRole('alert').getByText('512').waitFor();
  assert.doesNotMatch(await page.getByRole('alert').innerText(), /Parameter/);
});

test('Deleting asks first, and a prefix keeps its spaces', async () => {
  await put('build 1', 'build 2', 'builder/config');
  const { page, button, see, prefix } = await open('data/locks');
  await page.getByRole('link', { name: 'Registers' }).click();
  await prefix.fill('build ');
  await button('Delete all of these').click();
  await see('This deletes 2 registers');
  await page.goBack();
  await button('Delete them').waitFor({ state: 'detached' });
  await page.goForward();
  await button('Delete all of these').click();
  await see('This deletes 2 registers');
  const release = await hold(page, 'DELETE');
  await button('Delete them').click();
  await see('Deleting 2 registers…');
  await button('Close').click();
  assert.match(await asked(page, 'dismiss', () => page.getByRole('link', { name: 'Locks' }).click()), /deletion of 2 registers/);
  release();
  await see('Deleted registers: 2');
  await button('Close').click();

  await prefix.fill('build');
  await button('builder/config').click();
  assert.match(await asked(page, 'dismiss', () => button('Delete').click()), /"builder\/config"/);
  assert.ok(await stored('builder/config'));
  await asked(page, 'accept', () => button('Delete').click());
  await see('No key begins with this.');
});

test('Ending a lock asks first, and makes its holder lose it', async () => {
  const headers = { 'Paxos-Lock-Secret': crypto.randomUUID() };
  /** @type {(method: string, query: string) => Promise<Response>} */
  const lock = (method, query) => fetch(`${cluster.urls[0]}/v1/locks/a%26b?${query}`, { method, headers });
  const { ticket, token } = await (await lock('POST', 'timeout=1h&holder=web1')).json();
  const { page, button, see } = await open('data/locks');

  assert.match(await asked(page, 'dismiss', () => button('End lock a&b').click()), /lock "a&b" from web1/);
  assert.equal((await lock('PUT', `ticket=${ticket}`)).status, 200);
  await asked(page, 'accept', () => button('End lock a&b').click());
  await see(`Token ${token} of "a&b" has ended.`);

  assert.equal((await lock('PUT', `ticket=${ticket}`)).status, 410);
  await lock('DELETE', `ticket=${ticket}`);
  await see('There are no locks.');
});

test('A proposal goes only to the name that was looked up', async () => {
  const { page, button, see } = await open('data/decisions');
  await page.getByLabel('Name', { exact: true }).fill('release/43');
  await button('Look').click();
  await page.getByLabel('Your proposal for release/43').fill('ship');
  await page.getByLabel('Name', { exact: true }).fill('release/44');
  assert.deepEqual([await button('Propose').isHidden(), await page.getByLabel('Your unsent proposal').isVisible()], [true, true]);
  assert.match(await asked(page, 'dismiss', () => page.getByRole('link', { name: 'Locks' }).click()), /proposal/);
  await button('Look').click();
  await see('Your proposal for release/44');
  await button('Propose').click();
  await see('Your value is decided for release/44');
  assert.deepEqual([(await api('decisions/release/43')).status, await (await api('decisions/release/44')).text()], [404, 'ship']);
});

test('Typed text survives a slow save, and every way out asks first', async () => {
  await put('draft/a', 'draft/b');
  const { page, button, see, prefix, value } = await open('data/locks');
  const link = (/** @type {string} */ name) => page.getByRole('link', { name, exact: true });
  await link('Registers').click();
  await prefix.fill('draft/');
  await button('draft/a').click();
  await value.fill('sent');
  const release = await hold(page, 'PUT');
  await button('Save').click();
  await see('Saving…');
  await value.fill('sent, and more');
  release();
  await see('but not what you have typed since');
  assert.equal((await stored('draft/a'))?.text, 'sent');

  const address = page.url();
  for (const [way, leave] of Object.entries({
    back: () => page.evaluate(() => history.back()),
    key: () => button('draft/b').click(),
    create: () => button('New register').click(),
    close: () => button('Close').click(),
    part: () => link('Locks').click(),
    view: () => link('Cluster').click(),
    reload: () => page.evaluate(() => location.reload()),
  })) {
    assert.match(await asked(page, 'dismiss', leave), way === 'reload' ? /^beforeunload/ : /"draft\/a" are not saved/, way);
    assert.deepEqual([await value.inputValue(), await page.evaluate(() => location.href)], ['sent, and more', address], way);
  }
  await asked(page, 'accept', () => link('Locks').click());
  await see('There are no locks.');
  // Without a listener, a question would be answered with no.
  await link('Decisions').click();
  await see('All decisions');
});

test('Ten visible tabs of one node all follow the data, and can write', async () => {
  const { page: first, button, see, value } = await open('data/?registers.prefix=tabs');
  const tabs = [first];
  while (tabs.length < 10) {
    const tab = await first.context().newPage();
    await tab.goto(first.url());
    await tab.getByText('No key begins with this.').waitFor();
    tabs.push(tab);
  }
  await button('New register').click();
  await value.fill('for all');
  await button('Save').click();
  await see('Saved as version');
  for (const tab of tabs) {
    await tab.getByRole('cell', { name: 'for all' }).waitFor();
    await tab.getByText('Connected to node a').waitFor();
    // Without TLS, a browser speaks only HTTP/1.1.
    assert.deepEqual(await tab.evaluate(() => [document.visibilityState, location.protocol]), ['visible', 'http:']);
  }
});
