// A folder as it is in a snapshot, and the way back for its files.

import { pages, post } from '../api.js';
import { command, commandLine } from '../commands.js';
import { panel, panelTitle } from '../details.js';
import { ask, checkbox, field } from '../dialogs.js';
import { actions, button, fill, h, named, pageTitle, quiet, waiting } from '../dom.js';
import { notice } from '../notices.js';
import { encoded, join, last, parent, withQuery } from '../paths.js';
import { Table } from '../table.js';
import { sentence } from '../words.js';

const order = { by: 'name', descending: false };

// `snapshot` is {of, name}: its folder and its name.
export const placeInSnapshot = (folder, snapshot) => withQuery(`#/snapshot${encoded(folder)}`, snapshot);

export class SnapshotFiles {
  constructor(place, { path, query, signal }) {
    Object.assign(this, { path: path || '/', signal, snapshot: { of: query.get('of') ?? '/', name: query.get('name') ?? '' }, panel: panel() });
    this.table = new Table(this, { label: 'Files of the snapshot', timeTitle: 'Changed', order, signal });
    this.state = h('div', { class: 'state', 'aria-live': 'polite' });
    fill(place, h('div', { class: 'browser' },
      h('div', { class: 'listing' }, pageTitle(`Snapshot ${this.snapshot.name}`), h('div', { class: 'bar' }, this.breadcrumbs()), this.state, this.table.element),
      this.panel));
    this.read();
  }

  isTop(folder) { return folder === this.snapshot.of || folder === '/'; }

  breadcrumbs() {
    const folders = [this.path];
    while (!this.isTop(folders[0])) folders.unshift(parent(folders[0]));
    const step = (folder, i) => h('li', {}, h('a', { href: placeInSnapshot(folder, this.snapshot), 'aria-current': folder === this.path && 'page' },
      named(i ? last(folder) : this.snapshot.name)));
    return h('nav', { 'aria-label': 'Path' }, h('ol', {}, h('li', {}, h('a', { href: '#/snapshots' }, 'Snapshots')), folders.map(step)));
  }

  up() { location.hash = this.isTop(this.path) ? '#/snapshots' : placeInSnapshot(parent(this.path), this.snapshot); }
  open({ type, name }) { if (type === 'directory') location.hash = placeInSnapshot(join(this.path, name), this.snapshot); }
  remove() {}

  async load() {
    const entries = [];
    for await (const page of pages('/snapshots/files', { ...this.snapshot, path: this.path }, this.signal)) entries.push(...page.entries);
    return entries;
  }

  async read() {
    try {
      const entries = await waiting(this.state, 'Reading the snapshot…', this.load());
      this.table.show(entries);
      fill(this.state, quiet(named(this.path), entries.length ? ' as it was then. Select a file to restore it.' : ' was empty then.'));
    } catch (error) {
      fill(this.state, h('div', { class: 'empty' }, h('p', { class: 'error' }, sentence(error.message)), actions(button('Try again', () => this.read()))));
    }
  }

  line(path, to = path) { return commandLine('snapshot', 'restore', path, this.snapshot.name, ...(to === path ? [] : ['--to', to])); }

  selected(entries) {
    this.panel.hidden = entries.length === 0;
    fill(this.panel, entries.length && [panelTitle(entries, this.table), entries.length === 1 ? this.offer(entries[0]) : quiet('Select a single file to restore it.')]);
  }

  offer({ name, type }) {
    const path = join(this.path, name);
    return [type === 'directory' ? h('p', {}, 'This command restores the whole folder, and removes files that came later.')
      : h('div', { class: 'toolbar' }, button('Restore…', () => this.restore(path), { icon: 'back' })), command(this.line(path))];
  }

  restore(path) {
    ask({
      title: ['Restore ', named(last(path))], verb: 'Restore', line: ({ to }) => this.line(path, to),
      fields: [field('To this path', 'to', { required: true, value: path }), checkbox('Replace a file that is there; a new snapshot keeps it', { name: 'replace' })],
      act: async ({ to, replace }) => {
        const done = await post('/snapshots/restore', { ...this.snapshot, path, to: to.endsWith('/') ? to + last(path) : to, replace: Boolean(replace) });
        notice([named(done.path), ' is restored.', done.saved && ` Snapshot ${done.saved} has the replaced file.`], { line: this.line(path, to) });
      },
    });
  }
}
