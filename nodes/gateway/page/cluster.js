// Cluster: what is wrong and what mends it; the servers by zone, as large as their disks; the group of
// metadata servers.

import { ask, button, cluster, command, commandLine, complain, count, events, get, h, icon, notice, number,
  post, size } from './common.js';

const every = 3000;
const states = {
  live: ['fine', 'works'], suspect: ['soon', 'silent for some seconds'],
  dead: ['now', 'dead'], draining: ['soon', 'being emptied'],
};
export const byName = (a, b) => a.name.localeCompare(b.name, 'en', { numeric: true });
const sentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
const state = (shape, text) => h('span', { class: `is ${shape}` }, icon(shape), text);
const serverCommands = {
  SERVER_DEAD: 'dogfs cluster start ',
  METADATA_SILENT: 'dogfs cluster start ', METADATA_NO_MARGIN: 'dogfs cluster start ',
};

export async function drain(name, after) {
  try {
    const plan = await post('/drain', { servers: [name], plan: true });
    const [server] = plan.servers;
    if (plan.blocks_without_place) {
      complain(new Error(`${name} cannot be emptied: ${count(plan.blocks_without_place, 'block')} need more servers than would be left. Add a chunk server first`));
      return;
    }
    ask({
      title: `Empty ${name}?`, verb: 'Begin',
      fields: [h('p', {}, `${size(server.bytes)} in ${count(server.shards, 'shard')} move to other servers. `
        + 'Everything can be read and written meanwhile, and nothing loses redundancy.')],
      line: () => commandLine('admin', 'drain', name),
      act: async () => {
        await post('/drain', { servers: [name] });
        notice(`${name} is being emptied`, { line: commandLine('admin', 'drain', name), action: 'Stop', act: () => keep(name, after) });
        after();
      },
    });
  } catch (error) {
    complain(error);
  }
}
export async function keep(name, after) {
  try {
    await post('/drain/cancel', { servers: [name] });
    notice(`${name} takes shards again`, { line: commandLine('admin', 'drain', '--cancel', name) });
    after();
  } catch (error) {
    complain(error);
  }
}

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
    place.replaceChildren(h('div', { class: 'page both' }, this.findings, this.servers, this.group));
    this.ended = new AbortController();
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
      this.known = servers;
      this.members = group.members;
      this.keepFocus(() => {
        this.showServers(servers);
        this.showGroup(group);
      });
      this.showFindings();
    } catch { /* the sentence above tells since when nothing answers */ }
  }

  // What is drawn anew does not take the focus away.
  keepFocus(draw) {
    const name = document.activeElement?.dataset?.name;
    draw();
    if (name) document.querySelector(`[data-name="${CSS.escape(name)}"]`)?.focus();
  }

  showFindings() {
    const found = cluster.status?.findings || [];
    const text = JSON.stringify(found) + Boolean(this.known);
    if (text === this.told) return;
    this.told = text;
    const named = (finding) => [...(this.known || []), ...(this.members || [])].filter((server) => new RegExp(`\\b${server.name}\\b(?!-)`).test(finding.what));
    this.findings.replaceChildren(...(found.length ? [h('h2', {}, count(found.length, 'thing') + (found.length === 1 ? ' needs a look' : ' need a look')),
      h('ul', { class: 'findings' }, found.map((finding) => h('li', {}, icon(finding.severity === 'error' ? 'now' : 'soon'),
        h('div', {}, h('p', { class: 'strong' }, sentence(finding.what)),
          h('p', {}, sentence(finding.next)),
          serverCommands[finding.code] ? named(finding).map((server) => command(serverCommands[finding.code] + server.name)) : null,
          h('p', { class: 'quiet small' }, finding.code)))))] : []));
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
      this.keepFocus(() => this.showServers(this.known));
    };
    const failed = server.disks.some((disk) => disk.failure);
    return h('li', {},
      h('button', { type: 'button', class: 'server', 'aria-expanded': String(chosen), 'data-name': server.name, onclick: toggle },
        h('span', { class: 'strong' }, server.name), state(failed && shape === 'fine' ? 'soon' : shape, failed ? `${text}, a disk failed` : text),
        capacity(server, largest), h('span', { class: 'figure' }, `${size(server.used_bytes)} of ${size(server.capacity_bytes)}`)),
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
