/** @import { App } from './app.js' */
import { Fact, poll } from './knowledge.js';
import { absenceOf, clusterOf, hasStopped, isRemoved, unknownState } from './model.js';

/**
 * The answer of `/v1/status`.
 * @typedef {object} Status
 * @property {string} cluster
 * @property {string} node
 * @property {'forming' | 'recovering' | 'running' | 'refused' | 'failed'} state
 * @property {string | null} reason
 * @property {Group[]} groups
 * @property {{ id: string, heardMsAgo: number | null, isHeard: boolean, hears: string[] | null, problem?: string }[]} peers
 * @property {boolean} [settled]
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

const intervalMs = 1000;

/** A node that needs longer is shown as away. */
const patienceMs = 3000;

const maxAgeMs = 2 * intervalMs + patienceMs;
const keptMs = 5 * 60_000;
const maxEvents = 200;

/** A node, and what it has told this page. */
export class KnownNode {
  /** @type {Fact<Status>} */
  report = new Fact(maxAgeMs);

  /** events: null if the visitor may not see them. @type {Fact<{ samples: Sample[], events: LogLine[] | null }>} */
  activity = new Fact(maxAgeMs);

  /** How often it did not answer the page, while other nodes heard it. */
  missed = 0;

  /** Since when the page waits for its status. @type {number | undefined} */
  askedAt;

  /** @param {string} address Where the page asks it. Empty: the page cannot. */
  constructor(address) {
    this.address = address;
  }

  /** Undefined: the node does not answer. */
  get status() {
    return this.report.current;
  }

  get hasAnswered() {
    return this.report.at !== undefined;
  }
}

/** Asks all nodes for their status each second, while the page is visible, and owns what the page knows about the cluster. */
export class Nodes {
  /** The members by id. @type {Map<string, KnownNode>} */
  known = new Map();

  /** The node that served the page. It is asked even if it is no member. */
  home = new KnownNode(location.origin);

  /** The newest members that a node has named. @type {Address[]} */
  #members = [];

  #hasSeenRunning = false;

  /** False behind a proxy, because the nodes then do not let this page ask them at their own addresses. */
  #isDirect = false;

  /** True for each listener that needs the nodes' activity. @type {Map<() => void, boolean>} */
  #listeners = new Map();

  /** @param {App} app */
  constructor(app) {
    this.app = app;
    poll(() => {
      this.#all().forEach((node) => this.#ask(node));
      // The answers have aged, even if no new one comes.
      this.#tell();
    }, intervalMs);
  }

  /** The current status of the node that answers the page. */
  get status() {
    return this.#all().find((node) => node.status && node.address === this.app.node)?.status;
  }

  /** The current status of each member that answers. */
  get answers() {
    return [...this.known.values()].flatMap((node) => node.status ?? []);
  }

  /** The cluster as it is now. Null: no node that takes part answers, and `outage` says why. */
  get cluster() {
    return clusterOf(this.known);
  }

  /** The title instead of a summary, while `cluster` is null. */
  get headline() {
    const { status } = this.home;
    return (status && !hasStopped(status) && absenceOf(status)) || unknownState;
  }

  /** The members whose pages the visitor can try instead of this one. */
  get others() {
    return this.#members.filter(({ id, http }) => http && this.known.get(id) !== this.home);
  }

  /** Says why nothing is known about the cluster. Empty: the page still waits for the first answer. */
  get outage() {
    if (this.exile)
      return 'No member answers this page.';
    const absent = this.#all().flatMap(({ status }) => status && absenceOf(status) ? status : []);
    const own = (/** @type {Status} */ status) => absenceOf(status) === this.headline;
    if (absent.length > 0)
      return absent.map((status) => `${own(status) ? 'This node does not know the state of the cluster' : absenceOf(status)}. ${status.reason ?? ''}`).join(' ');
    const { report } = this.#all().reduce((newest, node) => (node.report.at ?? 0) > (newest.report.at ?? 0) ? node : newest);
    return report.line();
  }

  /**
   * Set if the node that served the page is no member. The members then tell this page their status at most.
   * @returns {{ text: string, members: Address[] } | undefined} members: those whose pages work, as far as is known.
   */
  get exile() {
    const status = this.home.report.last;
    if (!status || !isRemoved(status.state, this.#listingOfHome(status.node)))
      return undefined;
    const { others } = this;
    const answering = others.filter(({ id }) => this.known.get(id)?.status?.state === 'running');
    return {
      text: `Node ${status.node}, which served this page, is not a member of the cluster.`,
      members: answering.length > 0 ? answering : others,
    };
  }

  /**
   * Calls the listener now, and whenever the knowledge may have changed.
   * @param {() => void} listener
   * @param {{ needsActivity?: boolean }} [options] The nodes are asked for their calls and events only while a listener needs them.
   * @returns {() => void} Ends the calls.
   */
  follow(listener, { needsActivity = false } = {}) {
    this.#listeners.set(listener, needsActivity);
    listener();
    if (needsActivity)
      this.#all().forEach((node) => this.#askActivity(node));
    return () => this.#listeners.delete(listener);
  }

  /** @param {string} id */
  #listingOfHome(id) {
    if (this.#hasSeenRunning)
      return this.known.get(id) === this.home ? 'listed' : 'unlisted';
    return this.#all().some((node) => node.address && !node.hasAnswered && !node.report.failure) ? 'awaited' : 'silent';
  }

  #all() {
    return [...new Set([this.home, ...this.known.values()])];
  }

  #tell() {
    this.#listeners.forEach((_, listener) => listener());
  }

  /** @param {KnownNode} node */
  async #ask(node) {
    if (node.askedAt !== undefined) {
      // The other nodes notice a frozen node before the request times out.
      if (node.status && Date.now() - node.askedAt > intervalMs / 2 && this.#isHeard(node) === false)
        this.#lose(node);
      return;
    }
    if (!node.address)
      return;
    node.askedAt = Date.now();
    try {
      const answer = await this.app.ask(node.address, '/v1/status', {}, patienceMs);
      if (!answer.ok)
        throw new TypeError(`The status is ${answer.status}.`);
      this.#learn(node, await answer.json());
    } catch {
      node.missed = this.#isHeard(node) ? node.missed + 1 : 0;
      this.#lose(node);
    }
    node.askedAt = undefined;
    this.#tell();
    await this.#askActivity(node);
  }

  /** @param {KnownNode} node */
  #lose(node) {
    const wasLost = node.report.failure !== undefined;
    node.report.fail(new Error('No node answers.'));
    const next = this.#all().find((other) => other.status?.state === 'running');
    if (next && node.address === this.app.node)
      this.app.goOnWith(next.address);
    // One slow answer does not end the reads that have nowhere else to go.
    if (next || wasLost)
      this.app.leave(node.address);
  }

  /** @param {KnownNode} node */
  async #askActivity(node) {
    if (!node.status || this.exile || ![...this.#listeners.values()].includes(true))
      return;
    const { samples = [], events = [] } = node.activity.last ?? {};
    const last = Math.max(samples.at(-1)?.at ?? 0, events?.at(-1)?.at ?? 0);
    await node.activity.ask(async (signal) => {
      const answer = await this.app.ask(node.address, `/v1/activity?after=${last}`, { signal }, patienceMs);
      if (!answer.ok)
        throw new TypeError(`The status is ${answer.status}.`);
      /** @type {{ samples: Sample[], events: LogLine[] | null }} */
      const recent = await answer.json();
      const newest = recent.samples.at(-1)?.at ?? last;
      return {
        samples: [...samples, ...recent.samples].filter((sample) => sample.at > newest - keptMs),
        events: recent.events && [...events ?? [], ...recent.events].slice(-maxEvents),
      };
    });
  }

  /**
   * Takes over the status of a node, and the members that it names.
   * @param {KnownNode} asked
   * @param {Status} status
   */
  #learn(asked, status) {
    if (asked.report.last?.node !== status.node)
      asked.activity.forget();
    asked.report.learn(status);
    asked.missed = 0;
    const isRunning = status.state === 'running';
    const epochOf = (/** @type {Status} */ { groups }) => groups[0].configuration.epoch;
    const isBehind = this.#all().some((node) => node.status?.state === 'running' && epochOf(node.status) > epochOf(status));
    // A node that was removed, starts or lags does not know the newest members.
    if (isRunning ? !isBehind : !this.#hasSeenRunning)
      this.#learnMembers(asked, status);
    this.#hasSeenRunning ||= isRunning;
    if (isRunning && (asked === this.home || (this.status?.state !== 'running' && !this.exile)))
      this.app.goOnWith(asked.address);
  }

  /**
   * @param {KnownNode} asked
   * @param {Status} status
   */
  #learnMembers(asked, status) {
    const named = [...new Map(status.groups
      .flatMap(({ configuration }) => [...configuration.voters, ...configuration.learners])
      .map((member) => [member.id, member])).values()];
    // A node that has just started knows no address of those that are away.
    const earlierHttp = (/** @type {string} */ id) => this.#members.find((member) => member.id === id)?.http ?? null;
    this.#members = named.map((member) => ({ ...member, http: member.http ?? earlierHttp(member.id) }));
    this.#isDirect ||= named.some(({ http }) => http && isHere(new URL(http)));
    /** @type {Map<string, KnownNode>} */
    const known = new Map([[status.node, asked]]);
    for (const { id, http } of named.filter((member) => member.id !== status.node)) {
      const address = !this.#isDirect || !http ? '' : isHere(new URL(http)) ? location.origin : new URL(http).origin;
      const node = this.known.get(id);
      // A node may have started again at another address.
      const stays = node && node !== asked && (node.address === address || !http || node.status?.state === 'running');
      known.set(id, stays ? node : address === location.origin && asked !== this.home ? this.home : new KnownNode(address));
    }
    this.known = known;
    this.app.know([...known.values()].map((node) => node.address).filter((address) => address));
  }

  /**
   * Returns whether another node hears this one. Undefined: no other node answers.
   * @param {KnownNode} node
   */
  #isHeard(node) {
    const id = [...this.known].find(([, known]) => known === node)?.[0];
    const others = [...this.known.values()]
      .flatMap((other) => other !== node && other.status?.state === 'running' ? other.status : []);
    return others.length === 0 ? undefined : others.some(({ peers }) => peers.some((peer) => peer.id === id && peer.isHeard));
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
