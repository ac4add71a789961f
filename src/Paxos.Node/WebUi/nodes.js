/** @import { App } from './app.js' */

/**
 * The answer of `/v1/status`.
 * @typedef {object} Status
 * @property {string} cluster
 * @property {string} node
 * @property {'forming' | 'recovering' | 'running' | 'refused' | 'failed'} state
 * @property {string | null} reason
 * @property {Group[]} groups
 * @property {{ id: string, heardMsAgo: number | null, isHeard: boolean, hears: string[] | null }[]} peers
 * @property {{ isServing: boolean }} [zooKeeper]
 * @property {{ wantedVoters: number, paused: boolean, waits: string[], changes: { epoch: number, reason: string }[] }} [healing]
 * @property {string[]} [notices]
 *
 * @typedef {object} Group
 * @property {string} group
 * @property {string | null} reason
 * @property {string | null} leader
 * @property {{ round: number, node: string } | null} [ballot]
 * @property {string} [protocol]
 * @property {number} [term]
 * @property {number} chosen
 * @property {number} applied
 * @property {boolean} quorumConnected
 * @property {Record<string, number>} lags
 * @property {number | null} journalBytes
 * @property {{ epoch: number, voters: Address[], learners: Address[] }} configuration
 *
 * @typedef {{ id: string, address: string, http: string | null }} Address
 * @typedef {{ at: number, writes: number, reads: number, medianMs: number | null, slowestMs: number | null }} Sample
 * @typedef {{ at: number, level: 'info' | 'warning' | 'error', text: string }} LogLine
 */

/** A node, and what it has told this page. */
export class KnownNode {
  /** The last status. Undefined: the node does not answer. @type {Status | undefined} */
  status;

  hasAnswered = false;

  /** How often it did not answer the page, while other nodes heard it. */
  missed = 0;

  /** @type {Sample[]} */
  samples = [];

  /** Null: the visitor may not see them. @type {LogLine[] | null} */
  events = [];

  isAsked = false;

  /** @param {string} address Where the page asks it. Empty: the page cannot. */
  constructor(address) {
    this.address = address;
  }
}

const intervalMs = 1000;

/** A node that needs longer is shown as away. */
const patienceMs = 3000;

const keptMs = 5 * 60_000;
const maxEvents = 200;

/** Asks all nodes for their status each second, while the page is visible. */
export class Nodes {
  /** By the id of the node. @type {Map<string, KnownNode>} */
  known = new Map();

  /** @type {Set<() => void>} */
  #listeners = new Set();

  /** @param {App} app */
  constructor(app) {
    this.app = app;
    const first = new KnownNode(location.origin);
    const tick = () => {
      if (document.hidden)
        return;
      for (const node of this.known.size === 0 ? [first] : this.known.values())
        this.#ask(node);
    };
    setInterval(tick, intervalMs);
    document.addEventListener('visibilitychange', tick);
    tick();
  }

  /** The last status of the node that answers the page. */
  get status() {
    return [...this.known.values()].find((node) => node.status && node.address === this.app.node)?.status;
  }

  /**
   * Calls the listener now, and after each answer.
   * @param {() => void} listener
   * @returns {() => void} Ends the calls.
   */
  follow(listener) {
    this.#listeners.add(listener);
    listener();
    return () => this.#listeners.delete(listener);
  }

  /** @param {KnownNode} node */
  async #ask(node) {
    if (node.isAsked || !node.address)
      return;
    node.isAsked = true;
    try {
      const answer = await this.app.ask(node.address, '/v1/status', {}, patienceMs);
      if (!answer.ok)
        throw new TypeError(`The status is ${answer.status}.`);
      this.#learn(node, await answer.json());
      if (node.address === location.origin && node.status?.state === 'running')
        this.app.goOnWith(node.address);
      await this.#askActivity(node);
    } catch {
      node.status = undefined;
      node.missed = this.#isHeard(node) ? node.missed + 1 : 0;
      const next = [...this.known.values()].find((other) => other.status);
      if (node.address === this.app.node && next)
        this.app.goOnWith(next.address);
    }
    node.isAsked = false;
    this.#listeners.forEach((listener) => listener());
  }

  /** @param {KnownNode} node */
  async #askActivity(node) {
    const last = Math.max(node.samples.at(-1)?.at ?? 0, node.events?.at(-1)?.at ?? 0);
    const answer = await this.app.ask(node.address, `/v1/activity?after=${last}`);
    if (!answer.ok)
      return;
    /** @type {{ samples: Sample[], events: LogLine[] | null }} */
    const recent = await answer.json();
    const newest = recent.samples.at(-1)?.at ?? last;
    node.samples = [...node.samples, ...recent.samples].filter((sample) => sample.at > newest - keptMs);
    node.events = recent.events && [...node.events ?? [], ...recent.events].slice(-maxEvents);
  }

  /**
   * Takes over the status of a node, and the members that it names.
   * @param {KnownNode} asked
   * @param {Status} status
   */
  #learn(asked, status) {
    if (asked.status && asked.status.node !== status.node)
      Object.assign(asked, new KnownNode(asked.address));
    asked.status = status;
    asked.hasAnswered = true;
    asked.missed = 0;
    const members = status.groups.flatMap(({ configuration }) => [...configuration.voters, ...configuration.learners]);
    // Behind a proxy, the nodes do not let this page ask them at their own addresses.
    const isDirect = members.some((member) => member.http && isHere(new URL(member.http)));
    /** @type {Map<string, KnownNode>} */
    const known = new Map([[status.node, asked]]);
    for (const { id, http } of members) {
      const address = !isDirect || !http ? '' : isHere(new URL(http)) ? location.origin : new URL(http).origin;
      const node = this.known.get(id);
      // A node may have started again at another address.
      const isKnown = node && node !== asked && (node.status || node.address === address);
      if (!known.has(id))
        known.set(id, isKnown ? node : new KnownNode(address));
    }
    // A node that was removed does not know the newest members.
    if (status.state === 'running' || this.known.size === 0)
      this.known = known;
    this.app.know([...this.known.values()].map((node) => node.address).filter((address) => address));
  }

  /** @param {KnownNode} node */
  #isHeard(node) {
    const id = [...this.known].find(([, known]) => known === node)?.[0];
    return [...this.known.values()].some((other) => other.status?.peers.some((peer) => peer.id === id && peer.isHeard));
  }
}

/**
 * Returns true if the page was loaded from this node. The visitor may have opened localhost, while the node calls itself 127.0.0.1.
 * @param {URL} node
 */
function isHere(node) {
  const isLocal = (/** @type {string} */ host) => ['localhost', '127.0.0.1', '[::1]'].includes(host);
  return node.protocol === location.protocol && node.port === location.port
    && (node.hostname === location.hostname || (isLocal(node.hostname) && isLocal(location.hostname)));
}
