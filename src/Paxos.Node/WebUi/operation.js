/** @import { ApiError, App } from './app.js' */
/** @import { Action } from './changes.js' */
/** @import { ClusterModel } from './model.js' */
/** @import { Status } from './nodes.js' */
import { otherLeadersOf } from './changes.js';

/** @typedef {{ level: 'waiting' | 'done' | 'problem', text: string }} Report */

/** @type {Record<Action, string>} */
export const names = { lead: 'Make leader', promote: 'Give a vote', replace: 'Replace', remove: 'Remove', add: 'Add' };

/**
 * Returns a change in words, such as "give d a vote".
 * @param {Action} action
 * @param {string} id
 */
export const nameOf = (action, id) => action === 'lead' ? `make ${id} the leader` : action === 'promote' ? `give ${id} a vote` : `${action} ${id}`;

/** A change of the members or of the leader, from its request to its outcome. */
export class Operation {
  /**
   * unknown: the answer was lost.
   * made: a node has made the change. done: the nodes' status shows it. outdated: the cluster has changed again, or does not answer.
   * @type {'sending' | 'failed' | 'unknown' | 'made' | 'done' | 'outdated'}
   */
  #phase = 'sending';

  #failure = '';

  /** True if the node has refused the change because it did not serve. */
  #wasUnavailable = false;

  /** Of the configuration that has the change. */
  #epoch = 0;

  #madeAt = '';

  /** The cluster when the visitor confirmed the change. */
  #before;

  /**
   * @param {Action} action
   * @param {string} id
   * @param {string} address Empty: it is not checked.
   * @param {ClusterModel} before
   */
  constructor(action, id, address, before) {
    this.#before = before;
    this.action = action;
    this.id = id;
    this.address = address;
    this.name = nameOf(action, id);
  }

  get isPending() {
    return this.#phase === 'sending' || (this.#phase === 'made' && this.action !== 'lead');
  }

  /**
   * Sends the request.
   * @param {Pick<App, 'api'>} app
   * @returns {Promise<string | undefined>} The reason, if it is certain that nothing was changed.
   */
  async send(app) {
    const { action, id, address } = this;
    const [path, body] = action === 'lead' ? ['/v1/leader', { id }] : ['/v1/members', { action, id, address: address || null }];
    try {
      const answer = await app.api(path, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) });
      this.#make((await answer.json()).epoch);
      return undefined;
    } catch (error) {
      const { outcome = 'unknown', message, status } = /** @type {ApiError} */ (error);
      this.#wasUnavailable = status === 503;
      this.#phase = outcome === 'unknown' ? 'unknown' : 'failed';
      this.#failure = `${outcome === 'unknown' ? 'Outcome unknown' : 'Not done'}: ${this.name}. ${message}`;
      return outcome === 'unknown' ? undefined : message;
    }
  }

  /**
   * Follows the change in the nodes' answers, and says how far it is. Undefined: its success no longer describes the cluster.
   * @param {ClusterModel | null} cluster
   * @param {Status[]} answers
   * @returns {Report | undefined}
   */
  advance(cluster, answers) {
    if (this.#phase === 'sending')
      return { level: 'waiting', text: `Waiting for the answer: ${this.name}.` };
    if (this.#phase === 'unknown' && cluster && this.#hasHappened(cluster))
      this.#make(cluster.epoch);
    if (this.#phase === 'made') {
      const missing = this.#missing(cluster, answers);
      if (missing)
        return { level: 'waiting', text: missing };
    }
    // The node's reason describes an outage that is over.
    if (this.#wasUnavailable && this.#before.hasQuorum === 'no' && cluster?.hasQuorum === 'yes')
      this.#failure = `Not done: ${this.name}. The cluster had no quorum then.`;
    if (this.#phase === 'failed' || this.#phase === 'unknown')
      return { level: 'problem', text: this.#failure };
    const holds = this.action === 'lead' ? cluster?.leader === this.id : cluster?.epoch === this.#epoch && cluster.hasQuorum === 'yes';
    if (!holds)
      this.#phase = 'outdated';
    if (this.#phase === 'outdated' || !cluster)
      return undefined;
    const led = [`Node ${this.id} is the leader now.`, ...otherLeadersOf(this.id, cluster)].join(' ');
    return { level: 'done', text: this.action === 'lead' ? led : `Done: ${this.name}.` };
  }

  /**
   * Returns what the change waits for, or else ends the phase. The rule is that of the CLI's JoinWatch.
   * @param {ClusterModel | null} cluster
   * @param {Status[]} answers
   */
  #missing(cluster, answers) {
    const { action, id } = this;
    if (action === 'lead') {
      if (cluster?.leader !== id)
        return `Node ${id} took over at ${this.#madeAt}.`;
      this.#phase = 'done';
      return undefined;
    }
    const joins = action === 'add' || action === 'replace';
    const informed = answers.filter((status) => status.state === 'running' && status.groups[0].configuration.epoch >= this.#epoch);
    if (!cluster || informed.length === 0)
      return joins ? `Not done yet: ${this.name}. No node has reported on it.` : `A node confirmed at ${this.#madeAt}: ${this.name}.`;
    // Another change has undone this one.
    if (!this.#isShownIn(cluster)) {
      this.#phase = 'outdated';
      return undefined;
    }
    if (!informed.some((status) => status.settled))
      return `Not done yet: ${this.name}. ${obstacleOf(id, cluster, informed)} Keep all nodes running.`;
    // A node that joins gets its vote in a later configuration.
    this.#epoch = cluster.epoch;
    this.#phase = 'done';
    return undefined;
  }

  /** @param {ClusterModel} cluster */
  #isShownIn(cluster) {
    const member = cluster.members.find(({ id }) => id === this.id);
    switch (this.action) {
      case 'lead': return cluster.leader === this.id;
      case 'remove': return !member;
      case 'promote': return member?.role === 'voter';
      default: return member !== undefined;
    }
  }

  /** @param {ClusterModel} cluster */
  #hasHappened(cluster) {
    const isUpIn = (/** @type {ClusterModel} */ { members }) => members.some(({ id, state }) => id === this.id && state === 'up');
    // A replacement keeps the id. It shows as a node that has begun to take part.
    return this.#isShownIn(cluster) && (this.action === 'lead' || cluster.epoch > this.#before.epoch)
      && (this.action !== 'replace' || (isUpIn(cluster) && !isUpIn(this.#before)));
  }

  /** @param {number} epoch */
  #make(epoch) {
    this.#epoch = epoch;
    this.#madeAt = new Date().toLocaleTimeString([], { hourCycle: 'h23' });
    this.#phase = 'made';
  }
}

/**
 * @param {string} id
 * @param {ClusterModel} cluster
 * @param {Status[]} answers
 */
function obstacleOf(id, cluster, answers) {
  if (cluster.hasQuorum === 'no')
    return 'The cluster has no quorum.';
  const problem = answers.flatMap((status) => status.peers).find((peer) => peer.id === id && peer.problem)?.problem;
  if (problem)
    return `${id} does not answer at ${problem.replace(/\.$/, '')}.`;
  const member = cluster.members.find((other) => other.id === id);
  return member?.role !== 'learner' ? 'The change has not completed for all groups and decisions.'
    : member.behind ? `${id} is ${member.behind} slots behind.`
    : `${id} has not caught up yet.`;
}
