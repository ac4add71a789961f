/** @import { Group, KnownNode, Status } from './nodes.js' */

/**
 * @typedef {object} Member
 * @property {string} id
 * @property {string} address Of its HTTP port. Empty: it has none, or no node knows it.
 * @property {string} peerAddress HOST:PORT at which the other nodes reach it. Empty: no node knows it.
 * @property {'voter' | 'learner'} role
 * @property {'up' | 'elsewhere' | 'away' | 'stopped'} state up: it answers this page. elsewhere: only the other nodes reach it. stopped: it
 * answers, but does not take part.
 * @property {string} problem Why it does not take part, and what to do. Empty: there is no problem.
 * @property {boolean} isLeader
 * @property {boolean} isConnected It is up, and the leader hears it, if there is one.
 * @property {number | null} applied
 * @property {number | null} behind The number of chosen slots that it has not applied.
 * @property {number | null} journalBytes
 *
 * @typedef {{ from: string, to: string, hears: boolean | null }} Hearing hears: null if nobody knows.
 *
 * @typedef {object} ClusterModel
 * @property {string} name
 * @property {number} epoch Of the configuration.
 * @property {string | null} leader
 * @property {Member[]} members
 * @property {Hearing[]} hearing For each pair of nodes, in both directions.
 * @property {{ name: string, leader: string | null, ballot: string, protocol: string, chosen: number }[]} groups
 * @property {number} voters
 * @property {number} needed The number of voters that a majority needs.
 * @property {number} connected The number of voters that the leader hears, with itself. Without a leader: the number of voters that are up.
 * @property {'yes' | 'no' | 'unknown'} hasQuorum Whether a voter hears a majority. unknown: only with voters that have just
 * stopped answering.
 */

/**
 * Returns true if a node takes no part any more. Its status still has the leader and the peers of that moment, so only its reason holds.
 * @param {Status} status
 */
export function hasStopped(status) {
  return status.state === 'refused' || status.state === 'failed';
}

/**
 * Says in a few words why a node takes no part. Undefined: it does.
 * @param {Status} status
 */
export function absenceOf({ node, state }) {
  return state === 'running' ? undefined
    : `Node ${node} ${state === 'forming' ? 'waits to join a cluster' : state === 'recovering' ? 'is starting' : 'takes no part'}`;
}

/**
 * Returns true if a node is no member. A member whose data are lost or differ is `refused` too, so the running nodes decide.
 * @param {Status['state']} state
 * @param {'listed' | 'unlisted' | 'awaited' | 'silent'} byOthers What the running nodes last said. awaited, silent: none has answered.
 */
export function isRemoved(state, byOthers) {
  return byOthers === 'unlisted' || (byOthers === 'silent' && state === 'refused');
}

/**
 * Puts together what the running nodes say about themselves and each other. Returns null if none answers. Any other node speaks only for
 * itself, because it knows no more of the cluster than its settings or its last moment.
 * @param {Map<string, Pick<KnownNode, 'address' | 'status' | 'hasAnswered' | 'missed'>>} nodes
 * @returns {ClusterModel | null}
 */
export function clusterOf(nodes) {
  const answers = [...nodes.values()].flatMap(({ status }) => status?.state === 'running' ? status : []);
  if (answers.length === 0)
    return null;
  const { configuration } = newest(answers.map((status) => status.groups[0]), (group) => group.configuration.epoch);
  const everyone = [...configuration.voters, ...configuration.learners];
  const hearing = everyone.flatMap((from) => everyone
    .filter((to) => to.id !== from.id)
    .map((to) => ({ from: from.id, to: to.id, hears: hears(from.id, to.id, answers) })));
  const isHeard = (/** @type {string} */ id) => hearing.some((pair) => pair.to === id && pair.hears);
  /** @returns {Member['state']} */
  const stateOfNode = (/** @type {string} */ id) => {
    const node = nodes.get(id);
    return node?.status ? (node.status.state === 'running' ? 'up' : 'stopped') : isHeard(id) ? stateOfHeard(node) : 'away';
  };
  const isUp = (/** @type {string} */ id) => ['up', 'elsewhere'].includes(stateOfNode(id));
  const mayHear = (/** @type {string} */ from, /** @type {string} */ to) =>
    !hearing.some((pair) => pair.from === from && pair.to === to && pair.hears === false);
  const voters = configuration.voters.map((voter) => voter.id);
  const needed = majorityOf(voters.length);
  const hearsQuorum = (/** @type {string} */ id, counts = isUp) =>
    voters.includes(id) && counts(id) && voters.filter((voter) => counts(voter) && mayHear(id, voter)).length >= needed;
  const mayBeUp = (/** @type {string} */ id) => isUp(id) || (stateOfNode(id) === 'away' && isHeard(id));
  // The nodes need a moment to notice that their leader has ended, or has lost its quorum.
  const groups = groupsOf(answers).map((group) => group.leader && !hearsQuorum(group.leader) ? { ...group, leader: null } : group);
  const { leader, chosen } = groups[0];
  /** @type {Member[]} */
  const members = everyone.map(({ id, address, http }) => {
    const node = nodes.get(id);
    const status = node?.status;
    const applied = answers.find((answer) => answer.node === id)?.groups[0].applied ?? null;
    const ofLeader = answers.find((answer) => answer.node === leader)?.groups[0];
    const lag = id === leader && ofLeader ? ofLeader.chosen - ofLeader.applied : ofLeader?.lags[id];
    return {
      id,
      address: http ?? node?.address ?? '',
      peerAddress: address,
      role: configuration.learners.some((learner) => learner.id === id) ? 'learner' : 'voter',
      state: stateOfNode(id),
      problem: [status?.reason ?? status?.groups.find((group) => group.reason)?.reason ?? [], status?.notices ?? []].flat().join(' '),
      isLeader: id === leader,
      isConnected: isUp(id) && (!leader || mayHear(leader, id)),
      applied,
      // The leader knows all slots of one moment. The nodes have answered at different ones.
      behind: lag ?? (applied !== null ? Math.max(0, chosen - applied) : null),
      journalBytes: status?.groups[0].journalBytes ?? null,
    };
  });
  return {
    name: answers[0].cluster,
    epoch: configuration.epoch,
    leader,
    members,
    hearing,
    groups,
    voters: voters.length,
    needed,
    connected: members.filter((member) => member.role === 'voter' && member.isConnected).length,
    hasQuorum: voters.some((id) => hearsQuorum(id)) ? 'yes' : voters.some((id) => hearsQuorum(id, mayBeUp)) ? 'unknown' : 'no',
  };
}

/** @param {number} voters */
export function majorityOf(voters) {
  return Math.floor(voters / 2) + 1;
}

/** The title instead of a summary, while no node that takes part answers. */
export const unknownState = 'The state of the cluster is unknown';

/**
 * Says in words how the cluster is.
 * @param {ClusterModel} cluster
 * @returns {{ level: 'good' | 'warn' | 'bad', title: string, text: string }}
 */
export function summaryOf(cluster) {
  const { leader, groups, voters, needed, connected, hasQuorum } = cluster;
  const missing = cluster.members.filter((member) => member.state === 'away' || member.state === 'stopped').map((member) => member.id);
  const spare = connected - needed;
  if (hasQuorum === 'unknown') {
    return {
      level: 'warn',
      title: 'It is not known whether the cluster serves',
      text: `This page gets no answer from ${listOf(missing)}. The other nodes need a moment to tell whether a majority is left.`,
    };
  }
  if (hasQuorum === 'no') {
    return {
      level: 'bad',
      title: 'The cluster does not serve reads or writes',
      text: connected >= needed
        ? `${connected} of ${voters} voters are up, but none of them hears a majority. Check the network between them.`
        : `${connected} of ${voters} voters ${connected === 1 ? 'is' : 'are'} up, but a majority needs ${needed}. No data is lost. `
        + `Start ${listOf(missing) || 'the missing nodes'} again.`,
    };
  }
  if (!leader || groups.some((group) => !group.leader)) {
    return {
      level: 'warn',
      title: 'The nodes elect a leader',
      text: 'This takes less than a second, as a rule. Reads and writes of a group without a leader wait or fail until then.',
    };
  }
  if (missing.length > 0) {
    return {
      level: 'warn',
      title: `Node ${leader} is the leader, and ${missing.length === 1 ? `node ${missing[0]} is` : `nodes ${listOf(missing)} are`} away`,
      text: `The cluster still serves reads and writes, ${spare > 0 ? `and can lose ${spare} more ${spare === 1 ? 'voter' : 'voters'}.` : 'but stops if it loses another voter.'}`,
    };
  }
  if (cutsOf(cluster).length > 0) {
    return {
      level: 'warn',
      title: `Node ${leader} is the leader, but not all nodes hear each other`,
      text: `The cluster still serves reads and writes, because ${leader} is connected to ${connected} of ${voters} voters, with itself. It needs ${needed}.`,
    };
  }
  return {
    level: 'good',
    title: `Node ${leader} is the leader`,
    text: voters === 1 ? 'The cluster serves reads and writes. It has only one voter, so it stops if that node fails.'
      : spare > 0 ? `All ${voters} voters are connected. The cluster serves reads and writes as long as ${needed} of them are.`
      : 'Both voters are connected. The cluster serves reads and writes as long as both are.',
  };
}

/**
 * Returns the links that do not work, between nodes that are up.
 * @param {ClusterModel} cluster
 * @returns {{ from: string, to: string, isOneWay: boolean }[]} isOneWay: only `from` does not hear `to`.
 */
export function cutsOf(cluster) {
  const isUp = (/** @type {string} */ id) => cluster.members.some((member) => member.id === id && (member.state === 'up' || member.state === 'elsewhere'));
  const deaf = cluster.hearing.filter((pair) => pair.hears === false && isUp(pair.from) && isUp(pair.to));
  return deaf.flatMap(({ from, to }) => {
    const isOneWay = !deaf.some((pair) => pair.from === to && pair.to === from);
    return isOneWay || from < to ? [{ from, to, isOneWay }] : [];
  });
}

/**
 * Returns a sentence for each reason why the page cannot say that all nodes that are up hear each other.
 * @param {ClusterModel} cluster
 */
export function hearingProblemsOf(cluster) {
  const cuts = cutsOf(cluster);
  const problems = cuts.map(({ from, to, isOneWay }) =>
    isOneWay ? `${from} does not hear ${to}.` : `${from} and ${to} do not hear each other.`);
  for (const { id, state } of cluster.members.filter((member) => member.state !== 'away')) {
    const own = cluster.hearing.filter((pair) => pair.from === id);
    const isNamed = cuts.some((cut) => cut.from === id || cut.to === id);
    if (state === 'stopped')
      problems.push(`${id} takes no part.`);
    else if (own.some((pair) => pair.hears === null))
      problems.push(`It is unknown whom ${id} hears.`);
    else if (own.length > 0 && !own.some((pair) => pair.hears) && !isNamed)
      problems.push(`${id} hears nobody.`);
  }
  return problems;
}

/**
 * Says in some words what a node does.
 * @param {Member} member
 */
export function stateOf(member) {
  const role = member.isLeader ? 'leader' : member.role === 'learner' ? 'learner, no vote' : 'voter';
  switch (member.state) {
    case 'away': return 'away';
    case 'stopped': return 'takes no part';
    case 'elsewhere': return `${role}, not reachable from here`;
    default: return role;
  }
}

/** @param {string[]} words */
export function listOf(words) {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`;
}

/**
 * Returns the state of a node that does not answer the page, while other nodes hear it.
 * @param {Pick<KnownNode, 'address' | 'hasAnswered' | 'missed'> | undefined} node
 * @returns {Member['state']}
 */
function stateOfHeard(node) {
  // The other nodes need a moment to notice that a node has ended.
  if (node?.hasAnswered && node.missed < 3)
    return 'away';
  // The page has just begun to ask it.
  return node?.address && node.missed === 0 ? 'up' : 'elsewhere';
}

/** @param {Status[]} answers */
function groupsOf(answers) {
  return answers[0].groups.map(({ group: name }) => {
    const views = answers.flatMap((status) => status.groups.filter((group) => group.group === name));
    // After an election, the node with the newest ballot knows the leader first.
    const view = newest(views, (group) => 2 * roundOf(group) + (group.leader ? 1 : 0));
    return {
      name,
      leader: view.leader,
      ballot: view.term ? `term ${view.term}` : view.ballot ? `${view.ballot.round}.${view.ballot.node}` : '',
      protocol: view.protocol ?? 'paxos',
      chosen: Math.max(...views.map((group) => group.chosen)),
    };
  });
}

/** @param {Group} group */
function roundOf(group) {
  return group.term ?? group.ballot?.round ?? 0;
}

/**
 * @param {string} from
 * @param {string} to
 * @param {Status[]} answers
 */
function hears(from, to, answers) {
  const own = answers.find((status) => status.node === from)?.peers.find((peer) => peer.id === to);
  if (own)
    return own.isHeard;
  const told = answers.flatMap((status) => status.peers.filter((peer) => peer.id === from && peer.isHeard && peer.hears));
  return told.length === 0 ? null : told.some((peer) => peer.hears?.includes(to));
}

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => number} age
 */
function newest(items, age) {
  return items.reduce((best, item) => age(item) > age(best) ? item : best);
}
