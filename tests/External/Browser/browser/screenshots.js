// Takes the screenshots of docs/guide/web-ui.md, with a cluster that has been busy for a while.
// usage: node browser/screenshots.js
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { paxos, program, startBrowser, startCluster } from './harness.js';

const busyMs = 100_000;
const directory = fileURLToPath(new URL('../../../../docs/guide/web-ui/', import.meta.url));
mkdirSync(directory, { recursive: true });

const cluster = await startCluster(3);
const browser = await startBrowser();
const access = ['--endpoints', cluster.endpoints];
for (const [key, value] of Object.entries({ 'shop/open': 'yes', 'shop/prices/coffee': '5.10', 'shop/prices/tea': '4.20' }))
  await paxos('set', key, value, ...access);
await paxos('set', 'shop/stock/tea', '{"left":12,"ordered":40}', '--ttl', '3600', ...access);
const bench = (/** @type {string} */ op, /** @type {number} */ rate) => promisify(execFile)(program, [
  'bench', '--op', op, '--over', 'http', '--clients', '8', '--rate', `${rate}`, '--total', `${rate * busyMs / 1000}`, ...access]);
const load = [bench('write', 60), bench('read', 150)];
await new Promise((resolve) => setTimeout(resolve, busyMs * 0.9));

/**
 * Takes a view at the width of a desktop and of a phone.
 * @param {string} view
 * @param {number} height
 * @param {(page: import('playwright-core').Page) => Promise<unknown>} prepare
 * @param {string} place  what follows the view in the address
 */
async function shoot(view, height, prepare, place = '') {
  for (const [suffix, viewport] of Object.entries({ '': { width: 1080, height }, '-phone': { width: 360, height: 740 } })) {
    const { page } = await browser.open(`${cluster.urls[0]}/#${view}${place}`, { viewport });
    await prepare(page);
    await page.screenshot({ path: `${directory}${view}${suffix}.png` });
    await page.close();
  }
}

await shoot('cluster', 900, async (page) => {
  await page.getByText('All 3 voters are connected.').waitFor();
  // By then, all nodes have answered.
  await page.waitForTimeout(5000);
});
await Promise.all(load);
await shoot('data', 640, async (page) => {
  await page.getByRole('searchbox', { name: 'Keys that begin with' }).fill('shop/');
  await page.getByRole('button', { name: 'shop/stock/tea' }).click();
  await page.getByLabel('Value').waitFor();
  await paxos('set', 'shop/prices/tea', '4.50', ...access);
  await page.getByRole('cell', { name: '4.50' }).waitFor();
});
await shoot('operate', 560, (page) => page.locator('[data-action=remove]').first().click());
await shoot('learn', 960, (page) => page.getByRole('region', { name: 'Node b' }).waitFor(), '/17-the-second-proposer/12');
await browser.close();
await cluster.stop();
