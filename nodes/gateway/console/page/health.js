// Health: what each finding means, and what mends it. A gateway starts no process and changes no
// disk, so such remedies are commands to copy.

import { button, command, commandLine, h, icon, last, parent, placeOf, sentence } from './common.js';
import { drain } from './drain.js';

const link = (text, href) => h('a', { class: 'button', href }, h('bdi', { class: 'cut' }, text));
const actions = (...all) => h('div', { class: 'row actions' }, all);
const start = ({ names }) => names.map((name) => command(commandLine('cluster', 'start', name)));
const startSilent = ({ servers }) => start({ names: servers.filter(({ state }) => state === 'dead' || state === 'suspect').map(({ name }) => name) });
const disks = ({ names }) => actions(names.map((name) => link(`Show the disks of ${name}`, `#/cluster/${encodeURIComponent(name)}`)));
const empty = (verb) => ({ names, servers, after }) => actions(servers.filter(({ name, state }) => names.includes(name) && state !== 'draining')
  .map(({ name }) => button(`${verb} ${name}…`, () => drain(name, after), { 'data-name': `${verb} ${name}` })));
const repair = () => actions(link('Watch the repair', '#/activity'));
const files = ({ status }) => actions(status.unreadable_files.slice(0, 5).map((path) =>
  link(`Show ${last(path)}`, `${placeOf(parent(path))}?select=${encodeURIComponent(last(path))}`)));
const run = (line) => () => command(line);

const remedies = {
  REPAIR_OFF: [run('dogfs admin upgrade')],
  DATA_LOST: [files, run('dogfs fsck')],
  BLOCKS_UNREADABLE: [startSilent, files],
  BLOCKS_AT_RISK: [repair],
  BLOCKS_DEGRADED: [repair],
  BLOCKS_DAMAGED: [repair],
  NO_PLACE_FOR_SHARDS: [startSilent],
  PUTS_FAIL: [startSilent],
  METADATA_ROLLED_BACK: [run('dogfs admin accept-loss --dry-run')],
  DISK_FULL: [disks],
  METADATA_SILENT: [start],
  METADATA_NO_MARGIN: [start],
  SERVER_DEAD: [start, empty('Give up')],
  SPACE_LOW: [() => actions(link('Look through the files', '#/files')), run('dogfs du /')],
  DISK_NOT_MOUNTED: [disks],
  DISK_FAILED: [disks],
  DISK_FAILING: [empty('Empty all of')],
  CLOCK_SKEW: [run('timedatectl set-ntp true')],
};

// `known`: {status, servers, members, after}; `after` is called when something was changed.
export function findingItem(finding, known) {
  const words = finding.what.split(/[\s,:;]+/);
  const names = [...known.servers, ...known.members].map(({ name }) => name).filter((name) => words.includes(name));
  return h('li', {}, icon(finding.severity === 'error' ? 'now' : 'soon'),
    h('div', {}, h('p', { class: 'strong' }, sentence(finding.what)),
      h('p', {}, sentence(finding.next), ' ', h('span', { class: 'quiet small' }, finding.code)),
      (remedies[finding.code] || []).map((remedy) => remedy({ ...known, names }))));
}
