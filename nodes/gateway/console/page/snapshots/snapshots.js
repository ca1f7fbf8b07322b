// Snapshots: those at, above and below a folder, and the schedules of snapshots and backups.

import { get, post, remove, user } from '../api.js';
import { command, commandLine } from '../commands.js';
import { ask, askToType, field } from '../dialogs.js';
import { button, fill, h, heading, named, pageTitle, quiet, records, rowButton, state, update } from '../dom.js';
import { notice } from '../notices.js';
import { following } from '../status.js';
import { date, duration, number, sentence, size } from '../words.js';
import { placeInSnapshot } from './snapshot_files.js';

const shownAtFirst = 100;
const origins = { manual: 'by hand', schedule: 'by schedule', restore: 'before a restore', backup: 'for a backup', export: 'for an export' };

function scheduleList(schedules) {
  if (schedules.length === 0) return [quiet('No snapshot or backup is scheduled.'), command('dogfs snapshot schedule /photos --every 1h --keep 24h,30d')];
  const verdict = ({ overdue, failure }) => {
    if (overdue) return state('now', 'overdue');
    return failure ? state('soon', 'failed') : state('fine', 'ok');
  };
  const row = (one) => [named(one.name), one.kind, one.every_seconds ? duration(one.every_seconds) : '–', one.keep || (one.kind === 'backup' ? '–' : 'all'),
    one.succeeded ? date(one.succeeded) : 'never', h('div', {}, verdict(one), one.failure && quiet(sentence(one.failure)))];
  return [records('Schedules', ['Of', 'Kind', 'Every', 'Keeps', 'Last success', 'State'], schedules.map(row)), command('dogfs snapshot schedule')];
}

export class Snapshots {
  constructor(place, { path, signal }) {
    Object.assign(this, { path: path || '/', signal, shown: shownAtFirst });
    this.snapshots = h('section', { 'aria-label': 'Snapshots' }, quiet('Asking the cluster…'));
    this.schedules = h('section', { 'aria-label': 'Schedules' });
    fill(place, pageTitle('Snapshots'), h('div', { class: 'page' }, this.snapshots, this.schedules));
    following(() => this.read(), signal);
  }

  async read() {
    const found = await get('/snapshots', { path: this.path }, this.signal).catch((error) => ({ error }));
    update(this.snapshots, heading(this.path === '/' ? 'Snapshots' : ['Snapshots of ', named(this.path)], button('Take a snapshot…', () => this.take(), { icon: 'add' })),
      found.error ? h('p', { class: 'error' }, sentence(found.error.message)) : this.list(found));
    update(this.schedules, !found.error && [heading('Schedules'), scheduleList(found.schedules)]);
  }

  list({ snapshots, held_bytes: held, metadata_bytes: metadata }) {
    if (snapshots.length === 0) return [quiet('There is no snapshot yet.'), command(commandLine('snapshot', 'create', this.path, 'monday'))];
    const deeper = ({ path }) => (path.length > this.path.length ? path : this.path);
    const row = (one) => [user.root ? h('a', { href: placeInSnapshot(deeper(one), { of: one.path, name: one.name }) }, named(one.name)) : named(one.name),
      named(one.path), date(one.created), h('div', {}, origins[one.origin], one.keep_until && quiet('Kept until ', date(one.keep_until))),
      one.exclusive_bytes === undefined ? 'Unknown' : size(one.exclusive_bytes),
      rowButton('Delete', `snapshot ${one.name} of ${one.path}`, () => this.remove(one))];
    return [quiet(`Beyond the present files, all snapshots together take ${size(held)} of data and ${size(metadata)} of metadata.`),
      records('Snapshots', ['Name', 'Folder', 'Date', 'Taken', 'Deleting frees', ''], snapshots.slice(-this.shown).reverse().map(row)),
      snapshots.length > this.shown && button(`Show all ${number(snapshots.length)}`, () => { this.shown = Infinity; this.read(); }),
      command(commandLine('snapshot', 'list', this.path))];
  }

  take() {
    const line = ({ path, name }) => commandLine('snapshot', 'create', path, name || 'NAME');
    ask({
      title: 'Take a snapshot', verb: 'Take snapshot', line,
      fields: [field('Name', 'name', { required: true }), field('Folder', 'path', { required: true, value: this.path })],
      act: async (wanted) => {
        const made = await post('/snapshots', wanted);
        notice([`Snapshot ${made.name} of `, named(made.path), ' is taken.'],
          { line: line(wanted), warnings: made.unsealed_files ? ['it lacks the last records of files that are appended to'] : [] });
        await this.read();
      },
    });
  }

  remove({ path, name }) {
    const line = commandLine('snapshot', 'delete', path, name);
    askToType({
      title: [`Delete snapshot ${name} of `, named(path), '?'], verb: 'Delete', word: name, line,
      fields: [h('p', {}, 'Files that only this snapshot has are lost for good. Present files do not change.')],
      act: async () => {
        await remove('/snapshots', { path, name });
        notice(`Snapshot ${name} is deleted.`, { line });
        await this.read();
      },
    });
  }
}
