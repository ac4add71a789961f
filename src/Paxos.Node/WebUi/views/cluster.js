/** @import { App } from '../app.js' */
/** @import { ClusterModel, Member } from '../model.js' */
import { chart, format, sumOf } from '../chart.js';
import { exileOf, linksTo } from '../connection.js';
import { h, svg, update } from '../dom.js';
import { mergeEvents } from '../events.js';
import { cutsOf, hearingProblemsOf, listOf, stateOf, summaryOf, unknownState } from '../model.js';

export const title = 'Cluster';

const maxEvents = 50;

/**
 * Builds the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends the view.
 */
export function mount(root, app) {
  const shown = h('div');
  root.append(shown);
  return app.nodes.follow(() => {
    const { cluster } = app.nodes;
    update(shown, cluster ? viewOf(cluster, app) : outageOf(app));
  }, { needsActivity: true });
}

/** @param {App} app */
function outageOf(app) {
  const { headline, outage, exile, others } = app.nodes;
  if (!outage)
    return h('div', {}, h('h1', {}, title), h('p', {}, 'No node has answered yet.'));
  return h('div', { class: 'stack' },
    h('div', { class: `summary ${headline === unknownState ? 'bad' : 'warn'}`, role: 'status' },
      h('h1', {}, headline), h('p', {}, outage, ...exile ? [] : linksTo(others, 'Try'))),
    exile ? exileOf(app) : h('section', { class: 'panel' }, h('h2', {}, headline === unknownState ? 'Events until then' : 'Events'), eventsOf(app)));
}

/**
 * @param {ClusterModel} cluster
 * @param {App} app
 */
function viewOf(cluster, app) {
  const { level, title: heading, text } = summaryOf(cluster);
  const now = Date.now();
  return h('div', { class: 'stack' },
    h('div', { class: `summary ${level}`, role: 'status' }, h('h1', {}, heading), h('p', {}, text)),
    exileOf(app),
    h('div', { class: 'columns' },
      h('section', { class: 'panel map' }, h('h2', {}, 'Who hears whom'), mapOf(cluster), cutsText(cluster)),
      h('div', { class: 'stack' },
        h('section', { class: 'panel' }, h('h2', {}, 'Nodes'), membersTable(cluster, app, now)),
        h('section', { class: 'panel' },
          h('h2', {}, 'Groups'),
          h('p', { class: 'muted' }, 'A group is a part of the data, with its own log and its own leader. So several nodes may lead at the same time. '
            + 'The leader at the top of the page leads the group default.'),
          groupsTable(cluster)))),
    ...app.nodes.exile ? [] : activityOf(app, now));
}

/**
 * @param {App} app
 * @param {number} now
 */
function activityOf(app, now) {
  const points = sumOf([...app.nodes.known.values()].map((node) => node.activity.last?.samples ?? []), now);
  return [
    h('div', { class: 'halves' },
      h('section', { class: 'panel' }, chart('Calls', 'per second', 'calls per second', points, [
        { name: 'writes', style: 'first', value: (point) => point.writes },
        { name: 'reads', style: 'second', value: (point) => point.reads },
      ])),
      h('section', { class: 'panel' }, chart('Latency', 'ms', 'milliseconds', points, [
        { name: 'half within', style: 'first', value: (point) => point.medianMs },
        { name: '99 % within', style: 'second', value: (point) => point.slowestMs },
      ]))),
    h('section', { class: 'panel' }, h('h2', {}, 'Events'), eventsOf(app)),
  ];
}

/** @param {ClusterModel} cluster */
function mapOf(cluster) {
  const { members } = cluster;
  const [centre, radius] = [150, members.length === 1 ? 0 : 100];
  const places = new Map(members.map((member, i) => {
    const angle = i / members.length * 2 * Math.PI - Math.PI / 2;
    return [member.id, { x: centre + radius * Math.cos(angle), y: centre + radius * Math.sin(angle) }];
  }));
  const place = (/** @type {string} */ id) => /** @type {{ x: number, y: number }} */ (places.get(id));
  const isUp = (/** @type {string} */ id) => members.some((member) => member.id === id && (member.state === 'up' || member.state === 'elsewhere'));
  const cuts = cutsOf(cluster);
  const links = cluster.hearing.filter((pair) => pair.from < pair.to).map(({ from, to }) => {
    const isCut = cuts.some((cut) => [from, to].includes(cut.from) && [from, to].includes(cut.to));
    const [a, b] = [place(from), place(to)];
    return svg('g', { class: `link ${isCut ? 'cut' : isUp(from) && isUp(to) ? 'works' : 'idle'}` },
      svg('line', { x1: a.x, y1: a.y, x2: b.x, y2: b.y }),
      svg('path', { d: `M${(a.x + b.x) / 2 - 6} ${(a.y + b.y) / 2 - 6}l12 12m0 -12l-12 12` }));
  });
  const heights = [...places.values()].map(({ y }) => y);
  const [top, bottom] = [Math.min(...heights) - 34, Math.max(...heights) + 34];
  return svg('svg', { class: 'map', viewBox: `0 ${top} 300 ${bottom - top}`, role: 'img', 'aria-label': 'The nodes and the links between them. The table says the same.' },
    ...links,
    ...members.map((member) => {
      const { x, y } = place(member.id);
      return svg('g', { class: `node ${member.state} ${member.isLeader ? 'leads' : ''}` },
        svg('circle', { cx: x, cy: y, r: 30 }),
        svg('text', { x, y: y - 1, class: 'id' }, member.id.length > 6 ? `${member.id.slice(0, 5)}…` : member.id),
        svg('text', { x, y: y + 14 }, wordOf(member)));
    }));
}

/** @param {Member} member */
function wordOf(member) {
  return member.isLeader ? 'leader' : member.state === 'up' || member.state === 'elsewhere' ? member.role : member.state;
}

/** @param {ClusterModel} cluster */
function cutsText(cluster) {
  const problems = hearingProblemsOf(cluster);
  if (problems.length > 0)
    return h('ul', { class: 'problem' }, ...problems.map((problem) => h('li', {}, problem)));
  return h('p', { class: 'muted' }, cluster.members.length === 1 ? 'The cluster has one node.' : 'All nodes that are up hear each other.');
}

/**
 * @param {ClusterModel} cluster
 * @param {App} app
 * @param {number} now
 */
function membersTable(cluster, app, now) {
  const rows = cluster.members.map((member) => {
    const samples = app.nodes.known.get(member.id)?.activity.current?.samples;
    // The node's share of the chart's newest point.
    const last = samples && sumOf([samples], now).at(-1);
    const isHere = member.state === 'up' || member.state === 'stopped';
    const hears = cluster.hearing.filter((pair) => pair.from === member.id && pair.hears).map((pair) => pair.to);
    const isUnknown = cluster.hearing.some((pair) => pair.from === member.id && pair.hears === null);
    return h('tr', { class: member.state },
      h('th', { scope: 'row' }, member.address ? h('a', { href: `${member.address}/` }, member.id) : member.id),
      h('td', {}, h('span', { class: `state ${member.isLeader ? 'leads' : member.state}` }, stateOf(member))),
      h('td', { 'data-name': 'Hears' }, member.state === 'away' ? '–' : listOf(hears) || (isUnknown ? 'unknown' : 'nobody')),
      h('td', { 'data-name': 'Applied', class: 'number' }, format(member.applied)),
      h('td', { 'data-name': 'Behind', class: 'number' }, format(member.behind)),
      h('td', { 'data-name': 'Journal', class: 'number' }, member.journalBytes === null ? '–' : `${format(member.journalBytes / 1e6)} MB`),
      h('td', { 'data-name': 'Calls/s', class: 'number' }, isHere && last ? format(last.writes + last.reads) : '–'));
  });
  return h('div', {},
    h('table', { class: 'nodes' },
      h('thead', {}, h('tr', {}, ...['Node', 'State', 'Hears'].map((name) => h('th', {}, name)),
        ...['Applied slot', 'Behind', 'Journal', 'Calls/s'].map((name) => h('th', { class: 'number' }, name)))),
      h('tbody', {}, ...rows)),
    ...cluster.members.filter((member) => member.problem).map((member) => h('p', { class: 'problem' }, `${member.id}: ${member.problem}`)));
}

/** @param {ClusterModel} cluster */
function groupsTable(cluster) {
  return h('table', { class: 'groups' },
    h('thead', {}, h('tr', {}, ...['Group', 'Leader', 'Ballot', 'Protocol'].map((name) => h('th', {}, name)), h('th', { class: 'number' }, 'Last slot'))),
    h('tbody', {}, ...cluster.groups.slice(0, 20).map((group) => h('tr', {},
      h('th', { scope: 'row' }, group.name),
      h('td', { 'data-name': 'Leader' }, group.leader ?? 'none'),
      h('td', { 'data-name': 'Ballot' }, group.ballot || '–'),
      h('td', { 'data-name': 'Protocol' }, group.protocol === 'raft' ? 'Raft' : 'Paxos'),
      h('td', { 'data-name': 'Last slot', class: 'number' }, format(group.chosen))))));
}

/** @param {App} app */
function eventsOf(app) {
  const logs = new Map([...app.nodes.known].map(([id, node]) => [id, node.activity.last ? node.activity.last.events : []]));
  if ([...logs.values()].some((log) => log === null))
    return h('p', { class: 'muted' }, 'You need the permission to read everything.');
  const events = mergeEvents(/** @type {Map<string, import('../nodes.js').LogLine[]>} */ (logs)).slice(0, maxEvents);
  return h('ol', { class: 'events' }, ...events.map((event) => h('li', { class: event.level },
    h('time', { datetime: new Date(event.at).toISOString() }, new Date(event.at).toLocaleTimeString([], { hourCycle: 'h23' })),
    h('span', { class: 'text' }, event.level === 'info' ? '' : h('b', {}, event.level === 'error' ? 'Error ' : 'Warning '), event.text.replace(/^(Group \S+): (?!nobody )(\S+) leads/, '$1: node $2 leads')),
    h('span', { class: 'by' }, event.nodes.join(' ')))));
}
