// Activity: what runs in the cluster and in this page, with time left and a way to stop it; below it
// what was done here, with its commands.

import { button, clock, cluster, command, count, done, duration, events, get, h, icon, number, sample } from './common.js';
import { byName, keep } from './cluster.js';
import { progress, uploadBar } from './uploads.js';

const every = 2000;
const moves = new Map();  // shards left, by server that is emptied

export class Activity {
  constructor(place) {
    this.runs = h('section', { 'aria-label': 'What runs', 'aria-live': 'polite' });
    this.past = h('section', { 'aria-label': 'Done in this page' });
    place.replaceChildren(h('div', { class: 'page' }, this.runs, this.past));
    this.draining = [];
    this.ended = new AbortController();
    events.addEventListener('cluster', () => this.show(), { signal: this.ended.signal });
    this.look();
    this.timer = setInterval(() => { if (!document.hidden) this.look(); }, every);
  }
  end() {
    this.ended.abort();
    clearInterval(this.timer);
  }

  async look() {
    try {
      const { servers } = await get('/servers');
      this.draining = servers.filter((server) => server.state === 'draining').sort(byName);
    } catch { /* the sentence above tells since when nothing answers */ }
    if (!this.ended.signal.aborted) this.show();
  }

  repair() {
    const { status, left } = cluster;
    if (!status?.blocks_to_repair) return null;
    const ends = left ? ` About ${duration(left)} left.` : '';
    return h('li', {}, icon('soon'), h('div', {},
      h('p', { class: 'strong' }, `Repair: ${count(status.blocks_to_repair, 'block')} lack shards`),
      h('p', {}, `${number(status.blocks_under_repair)} are being repaired now, ${number(status.blocks_repaired)} are done.${ends} It stops by itself.`)));
  }

  drain(server) {
    const shards = server.disks.reduce((sum, disk) => sum + disk.shards, 0);
    if (!moves.has(server.name)) moves.set(server.name, []);
    const left = sample(moves.get(server.name), shards);
    const text = shards ? `${count(shards, 'shard')} left${left ? `, about ${duration(left)}` : ''}.`
      : 'It is empty. Stop it, and remove it from the cluster:';
    return h('li', {}, icon(shards ? 'soon' : 'fine'), h('div', {}, h('p', { class: 'strong' }, `Emptying ${server.name}`), h('p', {}, text),
      shards ? null : command(`dogfs admin remove ${server.name}`),
      h('div', { class: 'row' }, button('Stop', () => keep(server.name, () => this.look())))));
  }

  balance() {
    const moving = cluster.status?.blocks_to_balance;
    if (!moving) return null;
    return h('li', {}, icon('fine'), h('div', {}, h('p', { class: 'strong' }, `Balance: ${count(moving, 'block')} get shards moved to where there is more room`)));
  }

  show() {
    const uploading = progress().open ? h('li', {}, icon('up'), h('div', { class: 'grow' }, uploadBar())) : null;
    const all = [this.repair(), ...this.draining.map((server) => this.drain(server)), this.balance(), uploading].filter(Boolean);
    const text = all.map((item) => item.textContent).join('\n');
    if (text !== this.told) {
      this.told = text;
      this.runs.replaceChildren(h('h2', {}, 'What runs'), all.length ? h('ul', { class: 'findings' }, all)
        : h('p', {}, 'Nothing. Repairs, uploads and servers that are being emptied are shown here.'));
    }
    if (this.past.childElementCount && this.count === done.length) return;
    this.count = done.length;
    this.past.replaceChildren(h('h2', {}, 'Done in this page'), done.length
      ? h('ul', { class: 'done' }, done.slice(0, 100).map(({ text: what, line, at }) =>
        h('li', {}, h('time', {}, clock(at)), h('div', {}, h('p', { dir: 'auto' }, what), line ? command(line) : null))))
      : h('p', {}, 'Nothing yet. What you do here is listed with its command, until the page is closed.'));
  }
}
