/** @import { LogLine } from './nodes.js' */

/** @typedef {LogLine & { nodes: string[] }} ClusterEvent */

/** Nodes log the same event within this time. */
const sameMs = 5000;

/**
 * Puts the events of all nodes in order, the newest first. If several nodes have logged the same one, it appears once. Only the new leader
 * knows the reason of an election, so the longest text is shown.
 * @param {Map<string, LogLine[]>} logs By node.
 * @returns {ClusterEvent[]}
 */
export function mergeEvents(logs) {
  const lines = [...logs].flatMap(([node, log]) => log.map((line) => ({ ...line, node }))).sort((one, other) => one.at - other.at);
  /** @type {ClusterEvent[]} */
  const merged = [];
  for (const { node, ...line } of lines) {
    const same = merged.findLast((event) => line.at - event.at < sameMs && !event.nodes.includes(node) && isSame(event.text, line.text));
    if (!same) {
      merged.push({ ...line, nodes: [node] });
      continue;
    }
    same.nodes.push(node);
    same.nodes.sort();
    if (line.text.length > same.text.length)
      same.text = line.text;
  }
  return merged.reverse();
}

/**
 * @param {string} one
 * @param {string} other
 */
function isSame(one, other) {
  // The nodes may have waited for different times.
  const [short, long] = [one, other].sort((a, b) => a.length - b.length).map((text) => text.replace(/\.$/, '').replace(/\d+ s(\. It was tried at .*)?$/, 's'));
  return long === short || long.startsWith(`${short}, because `);
}
