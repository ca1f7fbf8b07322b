// The table of entries, of which only the rows in sight exist.

import { date, get, h, icon, size } from './common.js';

const rowHeight = 40;

export class Table {
  constructor(view) {
    this.view = view;
    this.entries = [];
    this.chosen = new Set();
    this.at = -1;
    this.rows = h('div', { class: 'rows', role: 'rowgroup' });
    this.element = h('div', { class: 'table', role: 'grid', tabindex: '0', 'aria-label': 'Files', 'aria-multiselectable': 'true' }, this.rows);
    this.element.addEventListener('scroll', () => { if (this.first() !== this.drawn) this.draw(); });
    this.element.addEventListener('keydown', (event) => this.press(event));
    this.sizes = new ResizeObserver(() => this.draw());
    this.sizes.observe(this.element);
  }

  identity(entry) { return entry.place ?? entry.name; }

  show(entries, more) {
    const names = new Set([...this.chosen].map((i) => this.identity(this.entries[i])));  // rows may have moved
    if (names.size) {
      this.chosen = new Set(entries.flatMap((entry, i) => (names.has(this.identity(entry)) ? [i] : [])));
      if (!this.chosen.has(this.at)) [this.at = -1] = this.chosen;
    }
    this.entries = entries;
    this.more = more;
    this.element.setAttribute('aria-rowcount', more ? -1 : entries.length);
    this.draw();
  }

  // A few rows above those in sight.
  first() { return Math.max(0, Math.floor(this.element.scrollTop / rowHeight) - 8); }

  draw() {
    const first = this.first();
    this.drawn = first;
    const seen = Math.ceil(this.element.clientHeight / rowHeight) + 16;
    this.rows.style.height = `${this.entries.length * rowHeight}px`;
    this.rows.replaceChildren(...this.entries.slice(first, first + seen).map((entry, i) => this.row(entry, first + i)));
    if (this.at >= 0) this.element.setAttribute('aria-activedescendant', `row-${this.at}`);
    else this.element.removeAttribute('aria-activedescendant');
  }

  row(entry, index) {
    const folder = entry.type === 'directory';
    const row = h('div', { class: 'entry', role: 'row', id: `row-${index}`, 'aria-rowindex': index + 1, 'aria-selected': String(this.chosen.has(index)) },
      h('span', { role: 'gridcell', class: 'name', title: entry.name }, icon(folder ? 'directory' : 'file'),
        h('bdi', {}, entry.name)),
      h('span', { role: 'gridcell', class: 'figure' }, folder ? '' : size(entry.bytes)),
      h('span', { role: 'gridcell', class: 'figure when' }, date(entry.removed || entry.modified)));
    row.style.transform = `translateY(${index * rowHeight}px)`;
    if (index === this.at) row.classList.add('at');
    row.addEventListener('click', (event) => this.choose(index, event));
    row.addEventListener('dblclick', () => this.view.open(entry));
    return row;
  }

  choose(index, { shiftKey = false, ctrlKey = false, metaKey = false } = {}) {
    if (index < 0 || index >= this.entries.length) return;
    if (shiftKey && this.from >= 0) {
      this.chosen = new Set();
      for (let i = Math.min(this.from, index); i <= Math.max(this.from, index); ++i) this.chosen.add(i);
    } else {
      if (!ctrlKey && !metaKey) this.chosen = new Set([index]);
      else if (!this.chosen.delete(index)) this.chosen.add(index);
      this.from = index;
    }
    this.at = index;
    const top = index * rowHeight;
    if (top < this.element.scrollTop) this.element.scrollTop = top;
    const bottom = top + rowHeight - this.element.clientHeight;
    if (bottom > this.element.scrollTop) this.element.scrollTop = bottom;
    this.draw();
    this.view.selected([...this.chosen].sort((a, b) => a - b).map((i) => this.entries[i]));
  }

  press(event) {
    const page = Math.max(1, Math.floor(this.element.clientHeight / rowHeight) - 1);
    const to = { ArrowDown: this.at + 1, ArrowUp: Math.max(0, this.at - 1), PageDown: this.at + page, PageUp: this.at - page,
      Home: 0, End: this.entries.length - 1 }[event.key];
    if (to !== undefined) this.choose(Math.min(Math.max(to, 0), this.entries.length - 1), { shiftKey: event.shiftKey });
    else if (event.key === 'Enter' && this.at >= 0) this.view.open(this.entries[this.at]);
    else if (event.key === 'Delete' && this.chosen.size) this.view.remove([...this.chosen].map((i) => this.entries[i]));
    else if (event.key === 'Backspace') this.view.up();
    else if (event.key === 'Escape') this.clear();
    else return;
    event.preventDefault();
  }

  clear() {
    this.chosen = new Set();
    this.at = -1;
    this.draw();
    this.view.selected([]);
  }
}

// All pages of a listing, shown as they come.
export async function readAll(path, query, signal, show) {
  let entries = [];
  let after;
  for (let more = true; more;) {
    const page = await get(path, { ...query, after }, signal);
    entries = entries.concat(page.entries);
    after = page.last;
    more = page.more;
    show(entries, more, page);
  }
}
