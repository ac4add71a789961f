/** @import { App } from './app.js' */
import { h } from './dom.js';
import { absenceOf } from './model.js';

/**
 * Returns the header's line, which names the node that answers the page.
 * @param {App} app
 * @returns {(Node | string)[]}
 */
export function connectionOf(app) {
  const { status, home, exile, cluster } = app.nodes;
  if (exile)
    return [`Node ${home.report.last?.node} is not a member.`, ...linksTo(exile.members.slice(0, 1))];
  if (!status)
    return !cluster && home.report.failure ? ['No node answers.', ...linksTo(app.nodes.others, 'Try')] : ['Connecting…'];
  if (app.node === location.origin)
    return [absenceOf(status) ?? `Connected to node ${status.node}`];
  const cause = !home.status ? `${location.host} is away` : absenceOf(home.status) ?? `${location.host} does not serve`;
  return [`${cause}. The page goes on with `, linkTo(status.node, app.node)];
}

/**
 * Returns the notice for a page whose node is no member, with links to the members.
 * @param {App} app
 */
export function exileOf(app) {
  const { exile, home } = app.nodes;
  return exile && h('div', { class: 'summary warn', id: 'exile' },
    h('p', {}, exile.text, ' This page cannot read data or make changes.', ...linksTo(exile.members)),
    home.status?.reason && h('p', { class: 'muted' }, home.status.reason));
}

/**
 * Returns a sentence with links to the pages of these members, or nothing.
 * @param {{ id: string, http: string | null }[]} members
 */
export function linksTo(members, verb = 'Open') {
  const links = members.flatMap(({ id, http }, i) => [i === 0 ? ` ${verb} ` : ' or ', linkTo(id, new URL(`${http}`).origin)]);
  return links.length === 0 ? [] : [...links, '.'];
}

/**
 * @param {string} id
 * @param {string} origin
 */
function linkTo(id, origin) {
  return h('a', { href: `${origin}/${location.hash}` }, `node ${id}`);
}
