// Mounts: the machines that have mounted the cluster, and the holders of file locks.

import { get, post } from '../api.js';
import { command, commandLine } from '../commands.js';
import { askToType } from '../dialogs.js';
import { fill, h, heading, named, pageTitle, quiet, records, rowButton, state, update } from '../dom.js';
import { following } from '../status.js';
import { compareNames, count, number, sentence } from '../words.js';

const signals = { active: 'fine', unresponsive: 'soon', evicted: 'now', unannounced: 'unknown' };
const locksShownMax = 200;

const evict = ({ mount, host, mount_point: point, locks }, changed) => askToType({
  title: `Evict mount ${mount}?`, verb: 'Evict', word: 'evict', label: 'Type “evict” to confirm', line: commandLine('admin', 'evict', mount),
  fields: [h('p', {}, host ? [named(point), ' on ', named(host)] : 'The mount', ` loses ${count(locks, 'lock')} and all writes that it has not stored yet. `,
    'It refuses changes until it is mounted again.')],
  act: () => post('/mounts/evict', { mount }).then(changed),
});

function mountList(mounts, changed) {
  if (mounts.length === 0) return [quiet('No machine has mounted this cluster.'), command('dogfs mount /mnt/dogs')];
  const row = (one) => [one.mount, named(one.host), named(one.mount_point), named(one.path), named(one.user || '–'), state(signals[one.state], one.state),
    number(one.open_files), number(one.locks), (one.state !== 'evicted' || one.locks > 0) && rowButton('Evict', `mount ${one.mount}`, () => evict(one, changed))];
  return [records('Mounts', ['Mount', 'Host', 'Mount point', 'Directory', 'User', 'State', 'Open files', 'Locks', ''], mounts.map(row)), command('dogfs admin mounts')];
}

function lockList({ mounts, locks, incomplete }) {
  const total = mounts.reduce((sum, mount) => sum + mount.locks, 0);
  const shown = [...locks].sort((a, b) => compareNames(a.path, b.path)).slice(0, locksShownMax);
  const row = (lock) => [named(lock.path), `${lock.type} (${lock.call})`, lock.range, lock.mount, named(lock.host), String(lock.process || '–')];
  return [incomplete && h('p', { class: 'error' }, sentence(incomplete)),
    total > 0 ? records('Locks', ['File', 'Lock', 'Bytes', 'Mount', 'Host', 'Process'], shown.map(row)) : !incomplete && quiet('No file is locked.'),
    total > shown.length && quiet(`Showing ${number(shown.length)} of ${number(total)} locks.`), command('dogfs admin locks')];
}

export class Mounts {
  constructor(place, { signal }) {
    this.signal = signal;
    this.mounts = h('section', { 'aria-label': 'Mounts' }, quiet('Asking the cluster…'));
    this.locks = h('section', { 'aria-label': 'Locks' });
    fill(place, pageTitle('Mounts and locks'), h('div', { class: 'page mounts' }, this.mounts, this.locks));
    following(() => this.read(), signal);
  }

  async read() {
    const survey = await get('/mounts', {}, this.signal).catch((error) => ({ error }));
    update(this.mounts, heading('Mounts'), survey.error ? h('p', { class: 'error' }, sentence(survey.error.message)) : mountList(survey.mounts, () => this.read()));
    update(this.locks, !survey.error && [heading('Locks'), lockList(survey)]);
  }
}
