/** @import { Operation } from './operation.js' */
import { Login } from './login.js';
import { Nodes } from './nodes.js';
import { authorizationOf, readToken } from './token.js';

/** @typedef {RequestInit & { token?: string | null }} Options `token` is tried instead of the stored one. A 401 then opens no sign-in. */

/** How long a node may take to begin its answer. By default, nodes answer calls within 5 seconds, and a change of the members within 10. */
const timeoutMs = 12_000;

/** How long a node may take to answer the probe before a change, if another node can be asked. */
const probeMs = 3000;

/** For 2 seconds, a node assumes that a change has no retry yet. The margin covers the resolution of the clocks. */
const freshMs = 2100;

/** @param {number} ms */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** A request that did not succeed. If a node has answered, the message is its own explanation. */
export class ApiError extends Error {
  /**
   * @param {number} status 0: no node could be reached.
   * @param {string} type For example `urn:paxos:problem:no-leader`.
   * @param {string} message
   * @param {Headers} [headers]
   */
  constructor(status, type, message, headers = new Headers()) {
    super(message);
    this.status = status;
    this.type = type;
    this.headers = headers;
  }

  /**
   * What became of a change. refused: a node has said no. unsent: it reached no node. unknown: it may have been applied.
   * @returns {'refused' | 'unsent' | 'unknown'}
   */
  get outcome() {
    if (this.status === 0)
      return this.type === 'lost' ? 'unknown' : 'unsent';
    return this.status < 500 || this.status === 503 || this.status === 507 ? 'refused' : 'unknown';
  }

  /** @param {Response} response */
  static async from(response) {
    const problem = await response.json().catch(() => ({}));
    return new ApiError(response.status, problem.type ?? '', problem.detail ?? `The node answered with the status ${response.status}.`, response.headers);
  }
}

/**
 * What the page offers to its views: requests to the cluster, with the visitor's token. If a node does not answer, the next one is asked.
 */
export class App {
  /** The addresses of all known nodes. The first one is asked first. */
  #addresses = [location.origin];

  /** Ends the reads and watches at a node, by its address. @type {Map<string, AbortController>} */
  #reads = new Map();

  login = new Login(this);

  /** The visitor's changes of the cluster. They advance in every view. @type {Operation[]} */
  operations = [];

  constructor() {
    this.nodes = new Nodes(this);
    this.nodes.follow(() => this.operations.forEach((operation) => operation.advance(this.nodes.cluster, this.nodes.answers)));
  }

  /** Undefined: the cluster has no users. */
  get user() {
    return this.login.user;
  }

  /** The address of the node that answers this page. */
  get node() {
    return this.#addresses[0];
  }

  /**
   * Tells the page which nodes it can ask.
   * @param {string[]} addresses
   */
  know(addresses) {
    this.#addresses = [...new Set([this.node, ...addresses, location.origin])];
  }

  /**
   * Sends a request, and returns the answer if it is a success (2xx). Asks for a token if the cluster has users.
   *
   * A request that does not change anything goes on with the next node if this one is away. So does a change with an `Idempotency-Key`.
   * Any other change may have happened when the connection broke, so the visitor must decide. The browser does not tell a refused
   * connection from a broken one. So a change goes only to a node that has just answered a probe, as in the CLI.
   * @param {string} path For example `/v1/status`.
   * @param {Options} [options]
   * @returns {Promise<Response>}
   * @throws {ApiError}
   */
  async api(path, options = {}) {
    const method = options.method ?? 'GET';
    // A scenario changes nothing.
    const isChange = method !== 'GET' && !path.startsWith('/v1/scenarios');
    const hasKey = new Headers(options.headers).has('Idempotency-Key');
    /** @type {Response | undefined} */
    let refusal;
    /** @type {number | undefined} When the first copy of a change was sent that got no answer. */
    let lostAt;
    const nodes = [...this.#addresses];
    for (const node of nodes) {
      // Without this wait, the log could apply the retry, forget its key, and then apply a delayed first copy too.
      if (lostAt !== undefined)
        await pause(lostAt + freshMs - performance.now());
      const probe = isChange ? await this.#probe(node, node === nodes.at(-1) ? timeoutMs : probeMs) : new Headers();
      if (probe === undefined)
        continue;
      const [sentAt, headers, clock] = [performance.now(), new Headers(options.headers), probe.get('Paxos-Clock')];
      // With these headers, the node does not apply the change if it may have forgotten the key.
      if (hasKey && clock !== null)
        headers.set('Paxos-Clock', clock);
      if (lostAt !== undefined)
        headers.set('Paxos-Repeated-Within', `${Math.ceil(sentAt - lostAt)}`);
      try {
        const signal = isChange ? options.signal : this.#whileAt(node, options.signal);
        const response = await this.ask(node, path, { ...options, headers, signal });
        // The node does not serve now, but another one may.
        if (response.status === 503) {
          refusal ??= response;
          continue;
        }
        this.goOnWith(node);
        // These refusals say nothing about the first copy.
        if (lostAt !== undefined && [429, 507].includes(response.status))
          break;
        if (!response.ok)
          throw await ApiError.from(response);
        return response;
      } catch (error) {
        if ((error instanceof ApiError && error.status !== 0) || options.signal?.aborted)
          throw error;
        if (isChange)
          lostAt ??= sentAt;
        if (isChange && !hasKey)
          break;
      }
    }
    if (lostAt !== undefined)
      throw new ApiError(0, 'lost', 'The connection broke before the node answered. The change may have happened. Look before you try again.');
    if (refusal)
      throw await ApiError.from(refusal);
    const { exile } = this.nodes;
    throw new ApiError(0, 'unreachable', exile ? `${exile.text} Open the page of a member.` : 'No node answers.');
  }

  /**
   * Ends the reads and watches at a node that is away. A frozen node would keep them open, and their silence would look like no change.
   * @param {string} node
   */
  leave(node) {
    this.#reads.get(node)?.abort(new ApiError(0, 'unreachable', 'The node does not answer.'));
    this.#reads.delete(node);
  }

  /**
   * @param {string} node
   * @param {AbortSignal | null} [signal]
   */
  #whileAt(node, signal) {
    const reads = this.#reads.get(node) ?? new AbortController();
    this.#reads.set(node, reads);
    return AbortSignal.any([reads.signal, signal ?? []].flat());
  }

  /**
   * Returns the headers of the node's answer, or undefined if it gives none.
   * @param {string} node
   * @param {number} patienceMs
   */
  #probe(node, patienceMs) {
    return this.ask(node, '/health/live', {}, patienceMs)
      .then((response) => response.arrayBuffer().then(() => response.headers))
      .catch(() => undefined);
  }

  /**
   * Sends a request to one node, and returns any answer. After a 401, it is repeated once the same user has signed in again.
   * @param {string} node
   * @param {string} path
   * @param {Options} [options]
   * @param {number} [patienceMs] How long the node may take to begin its answer.
   * @throws {TypeError | DOMException} The node cannot be reached, or does not answer.
   */
  async ask(node, path, options = {}, patienceMs = timeoutMs) {
    for (;;) {
      if (options.token === undefined)
        await this.login.whileSignedIn();
      const token = options.token === undefined ? readToken() : options.token;
      const headers = new Headers(options.headers);
      if (token !== null)
        headers.set('Authorization', authorizationOf(token));
      const ended = new AbortController();
      const signal = AbortSignal.any([ended.signal, options.signal ?? []].flat());
      const timer = setTimeout(() => ended.abort(), patienceMs);
      const response = await fetch(node + path, { ...options, headers, signal, cache: 'no-store', credentials: 'include' })
        .finally(() => clearTimeout(timer));
      if (response.status !== 401 || options.token !== undefined)
        return response;
      // Another request may have asked for the token meanwhile.
      if (readToken() === token && !await this.login.renew())
        return response;
    }
  }

  /**
   * Asks this node first from now on.
   * @param {string} node
   */
  goOnWith(node) {
    this.#addresses = [node, ...this.#addresses.filter((other) => other !== node)];
  }
}
