// The trash: deleted entries, the way back, and deleting them for good.

import { events, pages, post, remove } from './api.js';
import { command, commandLine } from './commands.js';
import { panel, panelTitle } from './details.js';
import { ask, askToType, field } from './dialogs.js';
import { actions, button, fill, h, named, pageTitle, quiet, waiting } from './dom.js';
import { subject } from './file_actions.js';
import { complain, notice } from './notices.js';
import { join, last } from './paths.js';
import { Table } from './table.js';
import { count, date, duration, sentence } from './words.js';

const order = { by: 'time', descending: true };
const purgeLine = (...paths) => commandLine('rm', '-r', ...paths);

// Here the `name` of an entry is its former path, and `place` is its path in the trash.
export class Trash {
  constructor(place, { signal }) {
    this.signal = signal;
    this.panel = panel();
    this.table = new Table(this, { label: 'Trash', timeTitle: 'Deleted', order, signal });
    this.state = h('div', { class: 'state', 'aria-live': 'polite' });
    this.emptyButton = button('Empty the trash…', () => this.empty(), { icon: 'remove', hidden: true });
    fill(place, h('div', { class: 'browser' },
      h('div', { class: 'listing' }, pageTitle('Trash'),
        h('div', { class: 'bar' }, h('nav', { 'aria-label': 'Path' }, h('ol', {}, h('li', {}, h('a', { href: '#/files' }, 'All files')),
          h('li', {}, h('a', { href: '#/trash', 'aria-current': 'page' }, 'Trash')))), this.emptyButton),
        this.state, this.table.element),
      this.panel));
    events.addEventListener('recovered', () => this.read(), { signal });
    this.read();
  }

  up() { location.hash = '#/files'; }
  open() {}

  async load() {
    const entries = [];
    let seconds = 0;
    for await (const page of pages('/trash', {}, this.signal)) {
      entries.push(...page.entries.map((entry) => ({ ...entry, place: join('/.trash', entry.name), name: entry.was || entry.name })));
      seconds = page.kept_seconds;
    }
    return { entries, seconds };
  }

  async read() {
    try {
      const { entries, seconds } = await waiting(this.state, 'Reading the trash…', this.load());
      this.table.show(entries);
      this.emptyButton.hidden = entries.length === 0;
      fill(this.state, quiet(!entries.length && 'The trash is empty. ', seconds ? `Deleted files are kept for ${duration(seconds)}.` : 'Deleted files are not kept.',
        ' A bucket with versioning keeps its own: use “Show deleted” there.'), !seconds && command('dogfs trash 30d'));
    } catch (error) {
      fill(this.state, h('div', { class: 'empty' }, h('p', { class: 'error' }, sentence(error.message)), actions(button('Try again', () => this.read()))));
    }
  }

  selected(entries) {
    const [first] = entries;
    this.panel.hidden = !first;
    fill(this.panel, first && [panelTitle(entries, this.table, last(first.name)),
      h('div', { class: 'toolbar' }, button('Take back', () => this.takeBack(entries), { icon: 'back' }),
        entries.length === 1 && button('Take back to…', () => this.takeBackTo(first), { icon: 'move' }),
        button('Delete for good', () => this.remove(entries), { icon: 'remove' })),
      entries.length === 1 && h('p', {}, 'It was ', named(first.name), ' until ', date(first.removed ?? first.modified), '.'),
      entries.length <= 20 && command(commandLine('trash', 'restore', ...entries.map(({ name }) => name)))]);
  }

  // Stops at the first entry whose path is taken, and asks for another path.
  async takeBack(entries) {
    const restored = [];
    const warnings = [];
    let failure;
    try {
      for (const { place, name } of entries) {
        warnings.push((await post('/trash/restore', { path: place })).warning);
        restored.push(name);
      }
    } catch (error) {
      failure = error;
    }
    if (restored.length) notice([subject(restored), ' back.'], { line: commandLine('trash', 'restore', ...restored), warnings });
    if (failure?.status === 409) this.takeBackTo(entries[restored.length], failure);
    else if (failure) complain(failure);
    await this.read();
  }

  takeBackTo({ place, name, type }, obstacle) {
    const line = ({ to }) => commandLine('trash', 'restore', name, '--to', to);
    const suggestion = type === 'file' ? name.replace(/([^/])(\.[^./]+)?$/, '$1 (restored)$2') : `${name} (restored)`;
    ask({
      title: ['Take back ', named(last(name))], verb: 'Take back', line,
      fields: [obstacle && h('p', {}, obstacle.code === 'exists' ? [named(name), ' exists again, so this needs another path.'] : sentence(obstacle.message)),
        field('To this path', 'to', { required: true, value: obstacle ? suggestion : name })],
      act: async ({ to }) => {
        const { path, warning } = await post('/trash/restore', { path: place, to: to.endsWith('/') ? to + last(name) : to });
        notice([named(name), ' is back as ', named(path), '.'], { line: line({ to }), warnings: [warning] });
        await this.read();
      },
    });
  }

  remove(entries) {
    const single = entries.length === 1;
    const line = purgeLine(...entries.map(({ place }) => place));
    askToType({
      title: ['Delete ', single ? named(last(entries[0].name)) : count(entries.length, 'entry', 'entries'), ' for good?'], verb: 'Delete for good', line,
      fields: [h('p', {}, 'This cannot be taken back.')],
      word: single ? last(entries[0].name) : String(entries.length), label: single ? undefined : 'Type the number of entries to confirm',
      act: async () => {
        try {
          for (const { place } of entries) await remove('/trash', { path: place });
        } finally {
          await this.read();
        }
        notice([subject(entries.map(({ name }) => name)), ' deleted for good.'], { line });
      },
    });
  }

  empty() {
    const line = purgeLine('/.trash');
    askToType({
      title: 'Empty the trash?', verb: 'Empty the trash', word: 'empty', label: 'Type “empty” to confirm', line,
      fields: [h('p', {}, `It holds ${count(this.table.entries.length, 'entry', 'entries')}. This cannot be taken back.`)],
      act: async () => {
        const { removed, kept } = await remove('/trash', { all: true });
        notice(`${count(removed, 'entry is', 'entries are')} deleted for good.${kept ? ` You may not delete the other ${count(kept, 'entry', 'entries')}.` : ''}`, { line });
        await this.read();
      },
    });
  }
}
