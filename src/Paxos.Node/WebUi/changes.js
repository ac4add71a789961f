/** @import { ClusterModel } from './model.js' */
import { listOf, majorityOf } from './model.js';

/** @typedef {'add' | 'promote' | 'replace' | 'remove' | 'lead'} Action */

const maxNamedGroups = 5;

/**
 * Says why the cluster would refuse a change, or why it has no effect. Undefined: the status shows no such reason.
 * @param {Action} action
 * @param {string} id The node that is changed.
 * @param {ClusterModel} cluster
 */
export function refusalOf(action, id, cluster) {
  const member = cluster.members.find((other) => other.id === id);
  if (action === 'add')
    return member && `${id} is already a member. Choose another id, or replace ${id} if it has lost its disk.`;
  if (!member)
    return `${id} is no longer a member.`;
  if (action === 'promote')
    return member.role === 'voter' ? `${id} already has a vote.` : undefined;
  if (action !== 'lead')
    return member.role === 'voter' && cluster.voters === 1 ? `${id} is the only voter, so the cluster refuses this.` : undefined;
  return member.isLeader ? `${id} is already the leader.`
    : member.role === 'learner' ? `${id} has no vote, so it cannot lead.`
    : member.state === 'away' ? `${id} is away, so it cannot lead.`
    : member.state === 'stopped' ? `${id} takes no part, so it cannot lead.`
    : undefined;
}

/**
 * Says what a change does to the cluster, if `refusalOf` has no objection.
 * @param {Action} action
 * @param {string} id The node that is changed.
 * @param {ClusterModel} cluster
 * @returns {string[]} Sentences.
 */
export function effectOf(action, id, cluster) {
  const { voters, connected } = cluster;
  const member = cluster.members.find((other) => other.id === id);
  const share = member?.isConnected ? 1 : 0;
  switch (action) {
    case 'add':
      return [
        'The new node copies all data. It gets a vote when it has caught up.',
        ...toleranceOf(cluster, voters + 1, connected + 1),
      ];
    case 'promote':
      return [`${id} gets a vote.`, ...toleranceOf(cluster, voters + 1, connected + share)];
    case 'remove':
      if (member?.role === 'learner')
        return [`${id} has no vote, so the cluster can lose as many voters as before.`];
      return [
        ...member?.isLeader ? [`${id} is the leader. Calls wait until the others have elected a new one.`] : [],
        ...toleranceOf(cluster, voters - 1, connected - share),
        `The data on ${id} stay on its disk, but it cannot come back with them.`,
      ];
    case 'replace':
      return [
        `Use this if ${id} has lost its disk. The old ${id} never votes again.`,
        `The number of voters stays ${voters}. Until the new ${id} has copied all data, ${marginOf(voters, connected - share)}.`,
      ];
    case 'lead':
      return [
        `Only the group ${cluster.groups[0].name} moves to ${id}. Its calls wait for a moment.`,
        ...cluster.groups.some(({ leader }) => leader === id) ? [`Leader balancing may then move other groups away from ${id}.`] : [],
        ...otherLeadersOf(id, cluster),
        'The cluster can lose as many voters as before.',
      ];
  }
}

/**
 * Returns a sentence for each other node that still leads groups after a transfer.
 * @param {string} id The node that gets the first group.
 * @param {ClusterModel} cluster
 */
export function otherLeadersOf(id, { groups }) {
  const staying = groups.slice(1).filter(({ leader }) => leader !== null && leader !== id);
  return [...Map.groupBy(staying, (group) => group.leader)].map(([leader, led]) =>
    `Node ${leader} still leads ${led.length > maxNamedGroups ? `${led.length} other groups` : listOf(led.map((group) => group.name))}.`);
}

/**
 * Returns the same change as a command.
 * @param {Action} action
 * @param {string} id
 * @param {string} address Empty: it is not checked.
 * @param {string} node The HTTP address of a node.
 */
export function commandOf(action, id, address, node) {
  const change = action === 'lead' ? `leader transfer ${id}` : `members ${action} ${id}${address ? ` ${address}` : ''}`;
  // Without the option, the command asks the nodes of "paxos up".
  const isUsual = /^http:\/\/(localhost|127\.0\.0\.1):808[0-2]$/.test(node);
  return `paxos ${change}${isUsual ? '' : ` --endpoints ${node}`}`;
}

/**
 * Returns the command that starts a node which is to be added.
 * @param {string} id Empty: a free one is suggested.
 * @param {string} address Empty: it is not known yet.
 * @param {{ id: string, peerAddress: string }[]} members
 */
export function joinCommandOf(id, address, members) {
  const known = members.filter((member) => member.peerAddress).map((member) => `${member.id}=${member.peerAddress}`);
  return `paxos node --id ${id || freeIdOf(members)} --bind ${address || 'HOST:PORT'} --http HOST:PORT --data DIR --members ${known.join(',') || 'ID=HOST:PORT'} --join`;
}

/** @param {{ id: string }[]} members */
export function freeIdOf(members) {
  return [...'abcdefghijklmnopqrstuvwxyz'].find((id) => members.every((member) => member.id !== id)) ?? 'ID';
}

/**
 * @param {ClusterModel} cluster
 * @param {number} voters After the change.
 * @param {number} up The voters that are up after the change.
 */
function toleranceOf(cluster, voters, up) {
  return [
    `The cluster goes from ${cluster.voters} to ${voters} voters.`,
    `Now ${marginOf(cluster.voters, cluster.connected)}.`,
    `Afterwards, ${marginOf(voters, up)}.`,
  ];
}

/**
 * @param {number} voters
 * @param {number} up
 */
function marginOf(voters, up) {
  const spare = up - majorityOf(voters);
  const margin = spare < 0 ? 'has no majority'
    : spare === 0 ? 'can lose no voter'
    : `can lose ${spare} ${spare === 1 ? 'voter' : 'voters'}`;
  return `${up} of ${voters} ${up === 1 ? 'is' : 'are'} up, so the cluster ${margin}`;
}
