// Activity: what runs in the cluster and in this page, with time left and a way to stop it; below it
// what was done here, with its commands.

import { button, clock, cluster, command, commandLine, complain, count, done, duration, events, get, h, icon, keepFocus, notice,
  number, post, s3Line, s3Object, size, who } from './common.js';
import { byName } from './cluster.js';
import { drainProgress, keep } from './drain.js';
import { discard } from './transfer.js';
import { interrupted, progress, resume, uploadBar } from './uploads.js';

const every = 2000;
const bar = (label, left, most) => h('progress', { max: most || 1, value: most ? most - left : 1, 'aria-label': label });

export class Activity {
  constructor(place) {
    this.runs = h('section', { 'aria-label': 'What runs', 'aria-live': 'polite' });
    this.past = h('section', { 'aria-label': 'Done in this page' });
    place.replaceChildren(h('div', { class: 'page' }, this.runs, this.past));
    this.draining = [];
    this.ended = new AbortController();
    events.addEventListener('cluster', () => this.show(), { signal: this.ended.signal });
    this.show();
    this.look();
    this.timer = setInterval(() => { if (!document.hidden) this.look(); }, every);
  }
  end() {
    this.ended.abort();
    clearInterval(this.timer);
  }

  async look() {
    try {
      const { servers } = who.admin ? await get('/servers') : { servers: [] };
      const names = servers.filter((server) => server.state === 'draining').map((server) => server.name);
      // The plan counts the shards that are still needed there; disks also hold those not yet cleared away.
      this.draining = names.length ? (await post('/drain', { servers: names, plan: true })).servers.sort(byName).map(drainProgress) : [];
    } catch { /* the sentence above tells since when nothing answers */ }
    if (!this.ended.signal.aborted) this.show();
  }

  repair() {
    const { status, left, mostToRepair } = cluster;
    if (!status?.blocks_to_repair) return null;
    const ends = left ? ` About ${duration(left)} left.` : '';
    return h('li', {}, icon('soon'), h('div', {},
      h('p', { class: 'strong' }, `Repair: ${count(status.blocks_to_repair, 'block lacks', 'blocks lack')} shards`),
      bar('Repair', status.blocks_to_repair, mostToRepair),
      h('p', {}, `${number(mostToRepair - status.blocks_to_repair)} of ${number(mostToRepair)} done, ${number(status.blocks_under_repair)} under way.${ends} It stops by itself.`)));
  }

  drain({ name, shards, most, left }) {
    const text = shards ? `${count(shards, 'shard')} left${left ? `, about ${duration(left)}` : ''}.`
      : 'It is empty. Stop it, and remove it from the cluster:';
    return h('li', {}, icon(shards ? 'soon' : 'fine'), h('div', {}, h('p', { class: 'strong' }, `Emptying ${name}`),
      bar(`Emptying ${name}`, shards, most), h('p', {}, text),
      command(shards ? commandLine('admin', 'drain', '--cancel', name) : commandLine('admin', 'remove', name)),
      h('div', { class: 'row' }, button(shards ? 'Stop' : 'Use it again', () => keep(name, () => this.look()), { 'data-name': name }))));
  }

  interrupted(begun) {
    const { path, upload, bytes } = begun;
    const line = s3Line('s3api', 'abort-multipart-upload', ...s3Object(path), '--upload-id', upload);
    const drop = () => discard(path).then(() => { notice(`The upload of ${path} is discarded`, { line }); this.show(); }, complain);
    return h('li', {}, icon('soon'), h('div', {}, h('p', { class: 'strong' }, 'Interrupted: ', h('bdi', {}, path)),
      h('p', {}, `Choose the file (${size(bytes)}) again, and only what is missing is sent.`),
      h('div', { class: 'row actions' }, button('Resume…', () => resume(begun), { 'data-name': path }), button('Discard', drop, { 'data-name': upload }))));
  }

  balance() {
    const moving = cluster.status?.blocks_to_balance;
    if (!moving) return null;
    return h('li', {}, icon('fine'), h('div', {}, h('p', { class: 'strong' }, `Balance: ${count(moving, 'block')} get shards moved to where there is more room`)));
  }

  show() {
    const uploading = progress().open ? h('li', {}, icon('up'), h('div', { class: 'grow' }, uploadBar())) : null;
    const all = [this.repair(), ...this.draining.map((server) => this.drain(server)), this.balance(), uploading,
      ...interrupted().map((begun) => this.interrupted(begun))].filter(Boolean);
    const text = all.map((item) => item.textContent).join('\n');
    if (text !== this.told) {
      this.told = text;
      keepFocus(() => this.runs.replaceChildren(h('h2', {}, 'What runs'), all.length ? h('ul', { class: 'findings' }, all)
        : h('p', {}, 'Nothing. Repairs, uploads and servers that are being emptied are shown here.')));
    }
    if (this.past.childElementCount && this.count === done.length) return;
    this.count = done.length;
    this.past.replaceChildren(h('h2', {}, 'Done in this page'), done.length
      ? h('ul', { class: 'done' }, done.slice(0, 100).map(({ text: what, line, at }) =>
        h('li', {}, h('time', {}, clock(at)), h('div', {}, h('p', { dir: 'auto' }, what), line ? command(line) : null))))
      : h('p', {}, 'Nothing yet. What you do here is listed with its command, until the page is closed.'));
  }
}
