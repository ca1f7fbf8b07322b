// Cluster: the findings; the chunk servers by zone, sized by their disks; traffic; the metadata
// groups.

import { events, get } from './api.js';
import { command, commandLine } from './commands.js';
import { actions, button, fill, h, icon, pageTitle, quiet, update } from './dom.js';
import { cancelDrain, drain, giveUp } from './drain.js';
import { findingItems, outageItem, startLine } from './health.js';
import { cluster, following } from './status.js';
import { charts, loadOf, rate } from './traffic.js';
import { byName, clock, compareNames, count, date, duration, number, sentence, size } from './words.js';

const lagShown = 100;  // log entries
const state = (signal, text) => h('span', { class: `is ${signal}` }, icon(signal), text);
const isAway = (server) => server.dead || server.state === 'suspect';
const sum = (items, key) => items.reduce((all, item) => all + item[key], 0);

function serverState(server) {
  const absent = server.absent_since && new Date(server.absent_since);
  const since = absent ? ` since ${Date.now() - absent < 86400e3 ? clock(absent) : duration((Date.now() - absent) / 1000)}` : '';
  if (cluster.outage) return state('unknown', 'unknown');
  if (server.dead) return state('now', `dead${since}`);
  if (server.state === 'suspect') return state('soon', `silent${since}`);
  if (server.disks.some((disk) => disk.failure)) return state('soon', 'a disk failed');
  return server.state === 'draining' ? state('soon', 'being drained') : state('fine', 'works');
}

// As wide as the server's share of the largest server; in it each disk, filled by its use.
function capacity(server, largest) {
  const disks = server.disks.length ? server.disks : [{ ...server, failure: '' }];
  const bar = h('span', { class: isAway(server) ? 'capacity away' : 'capacity', 'aria-hidden': 'true' }, disks.map((disk) => {
    const used = h('i');
    used.style.width = `${(disk.capacity_bytes ? 100 * disk.used_bytes / disk.capacity_bytes : 0).toFixed(1)}%`;
    const box = h('span', { class: disk.failure && 'failed' }, used);
    box.style.flexGrow = String(Math.max(disk.capacity_bytes, 1));
    return box;
  }));
  bar.style.width = `${Math.max(8, 100 * server.capacity_bytes / largest)}%`;
  return bar;
}

function serverActions(server) {
  const { name } = server;
  if (server.dead) return [command(startLine(server, 'dogfs-chunk')), actions(button('Give it up…', () => giveUp(name)))];
  if (server.state === 'draining') return [actions(button('Stop the drain', () => cancelDrain(name))), command(commandLine('admin', 'drain', '--cancel', name))];
  return server.state === 'live' && [actions(button('Drain it…', () => drain(name))), command(commandLine('admin', 'drain', name))];
}

const serverDetails = (server) => h('div', { class: 'more' },
  h('p', {}, `Its address is ${server.address}.`, server.absent_since && [' It was last heard on ', date(server.absent_since), '.'],
    server.rebuild_in_seconds > 0 && ` Its shards are rebuilt in ${duration(server.rebuild_in_seconds)} at the latest.`),
  h('ul', {}, server.disks.map((disk) => h('li', {}, h('code', {}, disk.directory), `: ${count(disk.shards, 'shard')}; ${size(disk.used_bytes)} of ${size(disk.capacity_bytes)} in use`,
    disk.failure && h('p', { class: 'error' }, `Not used any more: ${disk.failure}`)))),
  !cluster.outage && serverActions(server));

function spaceWords(status, { servers, one_machine: oneMachine }) {
  const working = servers.filter((server) => !isAway(server));
  return [h('p', {}, !cluster.outage && `${working.length} of ${servers.length} work. `,
    status && `DogFS holds ${size(status.file_bytes)} in ${count(status.files, 'file')}; their shards take ${size(status.stored_bytes)}. `,
    !oneMachine && `${size(sum(working, 'capacity_bytes') - sum(working, 'used_bytes'))} are free.`),
  quiet('The bars show whole disks, with the data of other programs.', status?.notes.map((note) => ` ${sentence(note)}`))];
}

function memberState(member) {
  if (!member.heard) return state('now', 'does not answer');
  if (member.disk_full) return state('now', 'its disk is full');
  return member.behind > lagShown ? state('soon', `${count(member.behind, 'change')} behind`) : state('fine', 'up to date');
}

// [name, role, state] of each member. In an outage only the probe of the quorum counts.
function memberRows(group) {
  const { outage } = cluster;
  if (outage?.quorum) {
    return [...outage.quorum.members].sort(byName).map(({ name, address, answers, leader }) =>
      [name || address, leader ? 'leads' : '–', answers ? state('soon', 'runs') : state('now', 'does not answer')]);
  }
  return (group?.members ?? []).sort(byName).map((member) => (outage ? [member.name, '–', state('unknown', 'unknown')]
    : [member.name, member.leader ? 'leads' : member.part === 'voter' ? 'follows' : member.part, memberState(member)]));
}

function groupState(group) {
  if (cluster.outage) return state('unknown', 'unknown');
  if (!group.available) return state('now', 'no quorum');
  return group.moving ? state('soon', 'being moved') : state('fine', 'works');
}

// Of a partitioned cluster. On a narrow screen the table scrolls by itself, also by keyboard.
function groupsTable(groups) {
  const figure = (text) => h('td', {class: 'figure'}, text);
  const row = (group) =>
      h('tr', {}, h('th', {scope: 'row'}, String(group.group)), h('td', {}, groupState(group)),
        h('td', {}, group.leader ?? '–'),
        h('td', {}, [...group.members].sort(compareNames).join(', ')), figure(number(group.rows)),
        figure(size(group.memory)), figure(`${number(group.load)}/s`));
  return [
    h('h3', {}, count(groups.length, 'group')),
    h('div',
      {class: 'table partition', role: 'region', 'aria-label': 'Groups of metadata', tabindex: '0'},
      h('table', {class: 'group'},
        h('thead', {},
          h('tr', {},
            ['Group', 'State', 'Leader', 'Members'].map((title) => h('th', {scope: 'col'}, title)),
            ['Rows', 'Memory', 'Requests'].map(
                (title) => h('th', {scope: 'col', class: 'figure'}, title)))),
        h('tbody', {}, groups.map(row)))),
    command('dogfs admin groups')
  ];
}

export class Cluster {
  constructor(place, { path, signal }) {
    this.opened = path.slice(1);
    this.findings = h('section', { class: 'health', 'aria-label': 'Health' });
    this.servers = h('section', { 'aria-label': 'Servers' });
    this.members = h('section', { 'aria-label': 'Metadata group' });
    const graphs = h('div', { class: 'charts' }, charts());
    this.traffic = h('section', { 'aria-label': 'Traffic' }, h('h2', {}, 'Traffic'), graphs);
    fill(place, h('div', { class: 'page cluster' }, pageTitle('Cluster'), this.findings, h('div', { class: 'parts' }, this.servers, this.members, this.traffic)));
    events.addEventListener('traffic', () => fill(graphs, charts()), { signal });
    events.addEventListener('cluster', () => this.show(), { signal });
    following(async () => {
      [this.chunk, this.group] = await Promise.all([get('/servers', {}, signal), get('/group', {}, signal)]);
      this.show();
    }, signal);
    this.show();
  }

  show() {
    const { status, outage } = cluster;
    const items = outage ? [outageItem(outage)]
      : status && this.chunk ? findingItems({ status, servers: this.chunk.servers, members: this.group.members }) : [];
    update(this.findings, items.length > 0 && [h('h2', {}, 'What needs a look'), h('ul', { class: 'findings' }, items)]);
    update(this.servers, h('h2', {}, 'Servers'), this.chunk ? [spaceWords(status, this.chunk), this.zones()]
      : quiet(outage ? 'Their state is unknown until the cluster answers.' : 'Asking the servers…'));
    this.servers.classList.toggle('stale', Boolean(outage));
    this.traffic.hidden = Boolean(outage);
    this.showMembers();
  }

  zones() {
    const { servers } = this.chunk;
    const largest = Math.max(1, ...servers.map((server) => server.capacity_bytes));
    return [...new Set(servers.map(({ zone }) => zone))].sort(compareNames).map((zone) => h('div', { class: 'zone' },
      zone && h('h3', {}, /^zone/i.test(zone) ? zone : `Zone ${zone}`),
      h('ul', {}, servers.filter((server) => server.zone === zone).sort(byName).map((server) => this.server(server, largest)))));
  }

  server(server, largest) {
    const { name } = server;
    const toggle = () => {
      this.opened = this.opened === name ? '' : name;
      history.replaceState(null, '', `#/cluster${this.opened && `/${encodeURIComponent(name)}`}`);
      this.show();
    };
    const load = cluster.outage || isAway(server) ? undefined : loadOf(name);
    return h('li', {},
      h('button', { type: 'button', class: 'opener server', 'aria-expanded': String(name === this.opened), 'data-name': name, onclick: toggle },
        h('span', { class: 'strong' }, name), serverState(server), capacity(server, largest),
        h('span', { class: 'figure' }, server.dead ? '–' : `${size(server.capacity_bytes - server.used_bytes)} free`),
        h('span', { class: 'figure load', title: 'Load: bytes in and out' }, load === undefined ? '–' : rate(load))),
      name === this.opened && serverDetails(server));
  }

  showMembers() {
    const rows = memberRows(this.group);
    const groups = this.group?.groups ?? [];
    const partitioned = groups.length > 0;
    update(this.members, rows.length > 0 && [
      h('h2', {}, 'Metadata group'),
      h('p', {},
        partitioned ?
            'The names are spread over groups of these servers; a majority of each group has to run.' :
            'Each of these servers has all names; a majority has to run.',
        !partitioned && !cluster.outage && ` ${number(this.group.last)} changes so far.`),
      h('table', {class: 'group'},
        h('thead', {},
          h('tr', {}, ['Server', 'Role', 'State'].map((title) => h('th', {scope: 'col'}, title)))),
        h('tbody', {},
          rows.map(
              ([name, ...cells]) =>
                  h('tr', {}, h('th', {scope: 'row'}, name),
                    cells.map((cell) => h('td', {}, cell)))))),
      command('dogfs admin group'), partitioned && groupsTable(groups)
    ]);
  }
}
