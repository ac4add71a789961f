/** @import { Page } from 'playwright-core' */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { chromium } from 'playwright-core';

/** The program, as `dotnet build` creates it. run.sh may name another one. */
export const program = process.env.PAXOS ?? fileURLToPath(new URL('../../../../src/Paxos.Node/bin/Debug/net11.0/paxos', import.meta.url));

/** Long enough for a busy machine. No test waits for so long if all is well. */
export const patienceMs = 120_000;

const run = promisify(execFile);

/**
 * Runs a command of the program, and returns what it prints.
 * @param {...string} args
 */
export async function paxos(...args) {
  return (await run(program, args)).stdout;
}

/**
 * Finds free ports in a row. Those 10,000 higher are free too, because `paxos up` uses them between the nodes.
 * @param {number} count
 */
export async function freePorts(count) {
  for (;;) {
    // All of them stay below 32768, so no outgoing connection takes one first.
    const first = 22_000 + Math.floor(Math.random() * 700);
    const wanted = Array.from({ length: count }, (_, i) => [first + i, first + 10_000 + i]).flat();
    if ((await Promise.all(wanted.map(isFree))).every((free) => free))
      return first;
  }
}

/** @param {number} port */
function isFree(port) {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

/**
 * Starts the program, and returns when it has printed a text.
 * @param {string[]} args
 * @param {string} text
 */
export async function start(args, text) {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  await new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      child.kill('SIGINT');
      reject(new Error(`'${text}' did not come:\n${output}`));
    }, 2 * patienceMs);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (data) => {
        output += data;
        if (output.includes(text)) {
          clearTimeout(timer);
          resolve(undefined);
        }
      });
    }
    child.once('close', (code) => {
      clearTimeout(timer);
      reject(new Error(`The program ended with ${code}:\n${output}`));
    });
  });
  return {
    /** @param {RegExp} pattern */
    async find(pattern) {
      for (;;) {
        const found = pattern.exec(output);
        if (found)
          return found;
        await new Promise((resolve) => child.stdout.once('data', resolve));
      }
    },

    /** @param {'SIGSTOP' | 'SIGCONT'} signal */
    signal: (signal) => child.kill(signal),

    /** @param {'SIGINT' | 'SIGKILL'} [signal] */
    async stop(signal = 'SIGINT') {
      if (child.exitCode !== null || child.signalCode !== null)
        return;
      const ended = new Promise((resolve) => child.once('exit', resolve));
      child.kill(signal);
      await ended;
    },
  };
}

/**
 * Starts a cluster with `paxos up`.
 * @param {number} nodes
 * @param {{ zooKeeper?: boolean }} [options]
 */
export async function startCluster(nodes, { zooKeeper = false } = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'paxos-page-'));
  const port = await freePorts(2 * nodes);
  const options = zooKeeper ? ['--zookeeper', `${port + nodes}`] : [];
  const up = await start(['up', '--nodes', `${nodes}`, '--http-port', `${port}`, '--data', directory, ...options], 'Ctrl-C stops all nodes');
  const urls = Array.from({ length: nodes }, (_, i) => `http://127.0.0.1:${port + i}`);
  return {
    urls,
    endpoints: urls.join(','),

    /** @param {string} id */
    urlOf: (id) => urls[id.charCodeAt(0) - 'a'.charCodeAt(0)],

    /** Kills a node's process. @param {string} id */
    async kill(id) {
      const { stdout } = await run('pgrep', ['-f', `node --id ${id} .*--data ${directory}`]);
      process.kill(Number(stdout), 'SIGKILL');
    },

    /** Starts a killed node again, with the command that `paxos up` prints. @param {string} id */
    async restart(id) {
      const [, command] = await up.find(new RegExp(`node ${id} ended with exit code .*\\n +\\S+ (.*)`));
      return start(command.split(' '), 'ready: serves');
    },

    async stop() {
      await up.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

/** Starts the nodes a, b and c as processes of their own, which a test can kill, freeze and replace. */
export async function startNodes() {
  const directory = mkdtempSync(join(tmpdir(), 'paxos-nodes-'));
  const ids = ['a', 'b', 'c'];
  const first = await freePorts(ids.length);
  const urlOf = (/** @type {string} */ id) => `http://127.0.0.1:${first + ids.indexOf(id)}`;
  const members = ids.map((id, i) => `${id}=127.0.0.1:${first + 10_000 + i}`).join(',');
  /** @type {Record<string, Awaited<ReturnType<typeof start>>>} */
  const processes = {};

  /**
   * @param {string} id
   * @param {...string} options
   */
  async function launch(id, ...options) {
    const data = join(directory, id);
    if (options.includes('--join'))
      rmSync(data, { recursive: true });
    const http = new URL(urlOf(id)).host;
    processes[id] = await start(['node', '--id', id, '--members', members, '--http', http, '--data', data, ...options], '');
  }

  /** Returns the status of each node that answers. */
  async function statuses() {
    const ask = async (/** @type {string} */ id) => (await fetch(`${urlOf(id)}/v1/status`, { signal: AbortSignal.timeout(1000) })).json();
    /** @type {import('../../../../src/Paxos.Node/WebUi/nodes.js').Status[]} */
    const answers = (await Promise.all(ids.map((id) => ask(id).catch(() => [])))).flat();
    return answers;
  }

  const ready = () => eventually(async () => {
    for (const id of ids)
      assert.ok((await fetch(`${urlOf(id)}/health/ready`)).ok, `${id} is not ready.`);
  });
  const kill = (/** @type {string[]} */ ...some) => Promise.all(some.map((id) => processes[id].stop('SIGKILL')));

  async function stop() {
    await kill(...Object.keys(processes));
    rmSync(directory, { recursive: true, force: true });
  }

  try {
    for (const id of ids)
      await launch(id, '--bootstrap');
    await ready();
  } catch (error) {
    await stop();
    throw error;
  }
  return { urlOf, launch, statuses, ready, kill, processes, stop };
}

/**
 * Repeats a check until it passes, and throws its last error if it never does.
 * @param {() => Promise<void>} check
 */
export async function eventually(check) {
  for (const end = Date.now() + patienceMs; ; await pause(100)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end)
        throw error;
    }
  }
}

/**
 * Starts the browser. Its pages collect what goes wrong.
 * Await it before you start the nodes. Otherwise, if they fail to start, nobody closes the browser, and the test never ends.
 */
export async function startBrowser() {
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
    args: ['--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run'],
  });
  return {
    close: () => browser.close(),

    /**
     * @param {string} url
     * @param {import('playwright-core').BrowserContextOptions} [options]
     * @returns {Promise<{ page: Page, errors: string[] }>} errors: those of the scripts, and what the browser wrote to the console.
     */
    async open(url, options = {}) {
      const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
      context.setDefaultTimeout(patienceMs);
      const page = await context.newPage();
      /** @type {string[]} */
      const errors = [];
      page.on('pageerror', (error) => errors.push(String(error)));
      page.on('console', (message) => {
        if (message.type() === 'error' || message.type() === 'warning')
          errors.push(`${message.text()} ${message.location().url}`);
      });
      await page.goto(url);
      return { page, errors };
    },
  };
}
