// The trash: what was removed, and the way back.

import { button, command, commandLine, complain, count, duration, h, icon, join, last, notice, number, post, waiting }
  from './common.js';
import { readAll, Table } from './table.js';

export class Trash {
  constructor(place) {
    this.aside = h('aside', { class: 'details', 'aria-label': 'Selected', hidden: true });
    this.table = new Table(this);
    this.state = h('div', { class: 'state', 'aria-live': 'polite' });
    place.replaceChildren(h('div', { class: 'files' }, h('div', { class: 'main' },
      h('div', { class: 'bar' }, h('nav', { 'aria-label': 'Path' }, h('ol', {}, h('li', {}, h('a', { href: '#/files' }, 'All files')),
        h('li', {}, h('a', { href: '#/trash', 'aria-current': 'page' }, 'Trash'))))),
      this.state, this.table.element), this.aside));
    this.read();
  }
  end() {}
  up() { location.hash = '#/files'; }
  open() {}
  remove() {}

  async read() {
    try {
      await waiting(this.state, 'Reading the trash…', readAll('/trash', {}, undefined, (entries, more, { kept_seconds: kept }) => {
        const newest = [...entries].reverse().map((entry) => ({ ...entry, place: entry.name, name: entry.was || entry.name }));
        this.table.show(newest, more);
        const text = kept ? `What is removed is kept for ${duration(kept)}.` : 'What is removed is not kept.';
        this.state.replaceChildren(h('p', { class: 'quiet' }, entries.length ? text : `The trash is empty. ${text}`),
          h('p', { class: 'quiet' }, 'A file of a bucket with versions is not here: search for its whole name where it was.'),
          kept ? '' : command('dogfs trash 30d'));
      }));
    } catch (error) {
      this.state.replaceChildren(h('p', { class: 'error' }, error.message));
    }
  }

  selected(entries) {
    this.aside.hidden = entries.length === 0;
    const paths = entries.map((entry) => entry.name);
    this.aside.replaceChildren(
      h('div', { class: 'row top' }, h('h2', { class: 'grow' }, entries.length === 1 ? h('bdi', {}, last(paths[0])) : `${number(entries.length)} selected`),
        h('button', { type: 'button', class: 'plain', 'aria-label': 'Close', onclick: () => this.table.clear() }, icon('close'))),
      h('div', { class: 'row actions' }, button('Take back', async () => {
        try {
          for (const entry of entries) await post('/trash/restore', { path: join('/.trash', entry.place) });
          notice(entries.length === 1 ? `${paths[0]} is back` : `${count(entries.length, 'entry', 'entries')} are back`, { line: commandLine('trash', 'restore', ...paths) });
        } catch (error) {
          complain(error);
        }
        this.table.clear();
        this.read();
      }, { icon: 'back' })),
      entries.length ? command(commandLine('trash', 'restore', ...paths)) : '');
  }
}
