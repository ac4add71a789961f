import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts, start, startBrowser } from './harness.js';

test('Self-healing shows its reasons, and is paused and resumed', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'paxos-healing-'));
  const port = await freePorts(1);
  const browser = await startBrowser();
  context.after(() => browser.close());
  const node = await start([
    'node', '--bootstrap', '--heal', '--id', 'a', '--members', `a=127.0.0.1:${port + 10_000}`, '--http', `127.0.0.1:${port}`, '--data', directory,
  ], 'ready:');
  context.after(async () => {
    await node.stop();
    rmSync(directory, { recursive: true });
  });
  const { page } = await browser.open(`http://127.0.0.1:${port}/#operate`);
  const panel = page.locator('#healing');

  await panel.getByText('too few learners').waitFor();
  await panel.getByRole('button', { name: 'Pause' }).click();
  await panel.getByText('Configuration 2: An operator has paused self-healing.').waitFor();
  await panel.getByRole('button', { name: 'Resume' }).click();
  await panel.getByText('Self-healing is on. Wanted number of voters: 3.').waitFor();
});
