// Cluster: what is wrong and what mends it; the servers by zone, as large as their disks; the group of
// metadata servers.

import { button, cluster, command, commandLine, count, events, get, h, icon, keepFocus, number, size } from './common.js';
import { drain, keep } from './drain.js';
import { findingItem } from './health.js';
import { charts, loadOf, rate } from './traffic.js';

const every = 3000;
const states = {
  live: ['fine', 'works'], suspect: ['soon', 'silent'],
  dead: ['now', 'dead'], draining: ['soon', 'being emptied'],
};
export const byName = (a, b) => a.name.localeCompare(b.name, 'en', { numeric: true });
const state = (shape, text) => h('span', { class: `is ${shape}` }, icon(shape), text);

// As wide as its share of the largest server, in it each disk, filled by what it holds.
function capacity(server, largest) {
  const disks = server.disks.length ? server.disks : [{ ...server, failure: '' }];
  const bar = h('div', { class: 'capacity', role: 'img', 'aria-label': `${size(server.used_bytes)} of ${size(server.capacity_bytes)} used` },
    disks.map((disk) => {
      const fill = h('i', {});
      fill.style.width = `${disk.capacity_bytes ? 100 * disk.used_bytes / disk.capacity_bytes : 0}%`;
      const box = h('span', { class: disk.failure ? 'failed' : '' }, fill);
      box.style.flexGrow = String(Math.max(disk.capacity_bytes, 1));
      return box;
    }));
  bar.style.width = `${Math.max(8, 100 * server.capacity_bytes / largest)}%`;
  return bar;
}

export class Cluster {
  constructor(place, { path }) {
    this.open = path.slice(1);
    this.findings = h('section', { 'aria-label': 'Health' });
    this.servers = h('section', { 'aria-label': 'Servers' }, h('p', { class: 'quiet' }, 'Asking the servers…'));
    this.group = h('section', { 'aria-label': 'Metadata group' });
    const traffic = h('div', { class: 'charts' }, charts());
    place.replaceChildren(h('div', { class: 'page both' }, this.findings, this.servers,
      h('section', { class: 'beside', 'aria-label': 'Traffic' }, h('h2', {}, 'Traffic'), traffic), this.group));
    this.ended = new AbortController();
    events.addEventListener('traffic', () => traffic.replaceChildren(...charts()), { signal: this.ended.signal });
    events.addEventListener('cluster', () => this.showFindings(), { signal: this.ended.signal });
    this.showFindings();
    this.look();
    this.timer = setInterval(() => { if (!document.hidden) this.look(); }, every);
  }
  end() {
    this.ended.abort();
    clearInterval(this.timer);
  }

  async look() {
    try {
      const [{ servers }, group] = await Promise.all([get('/servers'), get('/group')]);
      if (this.ended.signal.aborted) return;
      this.known = servers.sort(byName);
      this.members = group.members;
      keepFocus(() => {
        this.showServers(servers);
        this.showGroup(group);
      });
      this.showFindings();
    } catch { /* the sentence above tells since when nothing answers */ }
  }

  showFindings() {
    const found = cluster.status?.findings || [];
    const text = JSON.stringify(found) + this.known?.map((server) => server.state);
    if (text === this.told) return;
    this.told = text;
    const known = { status: cluster.status, servers: this.known || [], members: this.members || [], after: () => this.look() };
    const title = h('h2', {}, count(found.length, 'thing needs a look', 'things need a look'));
    const list = h('ul', { class: 'findings' }, found.map((finding) => findingItem(finding, known)));
    keepFocus(() => this.findings.replaceChildren(...(found.length ? [title, list] : [])));
  }

  showServers(servers) {
    const largest = Math.max(1, ...servers.map((server) => server.capacity_bytes));
    const zones = Map.groupBy ? Map.groupBy(servers, (server) => server.zone) : new Map([['', servers]]);
    const live = servers.filter((server) => server.state === 'live').length;
    const total = (name) => size(servers.reduce((sum, server) => sum + server[name], 0));
    this.servers.replaceChildren(
      h('h2', {}, 'Servers'),
      h('p', {}, `${live} of ${servers.length} work. ${total('used_bytes')} of ${total('capacity_bytes')} are used.`),
      [...zones].sort().map(([zone, within]) => [
        zone ? h('h3', {}, `Zone ${zone}`) : null,
        h('ul', { class: 'servers' }, within.sort(byName).map((server) => this.server(server, largest)))]).flat().filter(Boolean)
        .reduce((all, one) => { all.append(one); return all; }, h('div')));
  }

  server(server, largest) {
    const [shape, text] = states[server.state];
    const chosen = server.name === this.open;
    const toggle = () => {
      this.open = chosen ? '' : server.name;
      history.replaceState(null, '', `#/cluster${this.open && `/${this.open}`}`);
      keepFocus(() => this.showServers(this.known));
    };
    const load = loadOf(server.name);
    const failed = server.disks.some((disk) => disk.failure);
    return h('li', {},
      h('button', { type: 'button', class: 'server', 'aria-expanded': String(chosen), 'data-name': server.name, onclick: toggle },
        h('span', { class: 'strong' }, server.name), state(failed && shape === 'fine' ? 'soon' : shape, failed ? `${text}, a disk failed` : text),
        capacity(server, largest), h('span', { class: 'figure' }, `${size(server.used_bytes)} of ${size(server.capacity_bytes)}`),
        h('span', { class: 'figure load', title: 'Load: bytes in and out' }, load === undefined ? '–' : rate(load))),
      chosen ? this.more(server) : null);
  }

  more(server) {
    const look = () => this.look();
    return h('div', { class: 'more' },
      h('p', {}, `It listens on ${server.address}.`),
      h('ul', {}, server.disks.map((disk) => h('li', {}, h('code', {}, disk.directory), `: ${size(disk.used_bytes)} of ${size(disk.capacity_bytes)}, ${count(disk.shards, 'shard')}`,
        disk.failure ? h('p', { class: 'error' }, `Not used any more: ${disk.failure}`) : null))),
      server.state === 'dead' ? [h('p', {}, 'On this machine it is started again so; elsewhere, by its service:'), command(commandLine('cluster', 'start', server.name))] : null,
      server.state === 'draining' ? [h('div', { class: 'row' }, button('Stop emptying it', () => keep(server.name, look), { 'data-name': 'keep' })), command(commandLine('admin', 'drain', '--cancel', server.name))] : null,
      server.state === 'live' ? [h('div', { class: 'row' }, button('Empty it…', () => drain(server.name, look), { 'data-name': 'drain' })), command(commandLine('admin', 'drain', server.name))] : null);
  }

  showGroup({ members, last }) {
    this.group.replaceChildren(
      h('h2', {}, 'Metadata group'),
      h('p', {}, `All names are on each of these servers. ${number(last)} changes so far.`),
      h('table', { class: 'group' },
        h('thead', {}, h('tr', {}, ['Server', 'Part', 'State'].map((name) => h('th', { scope: 'col' }, name)))),
        h('tbody', {}, members.sort(byName).map((member) => h('tr', {},
          h('th', { scope: 'row' }, member.name),
          h('td', {}, member.leader ? 'leads' : member.part === 'voter' ? 'follows' : member.part),
          h('td', {}, !member.heard ? state('now', 'does not answer') : member.disk_full ? state('now', 'its disk is full')
            : member.behind > 100 ? state('soon', `${count(member.behind, 'change')} behind`) : state('fine', 'up to date')))))),
      command('dogfs admin group'));
  }
}
