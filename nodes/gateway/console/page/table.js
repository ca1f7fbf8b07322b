// The table of entries, sorted and with a selection. Only the rows in sight exist.

import { h, icon, named } from './dom.js';
import { onDoubleClick } from './input.js';
import { kindOf } from './preview.js';
import { encryptionWords, isEncrypted } from './storage.js';
import { compareNames, date, size } from './words.js';

const rowHeight = 40;
const spareRows = 8;  // above and below those in sight
const isFolder = (entry) => entry.type === 'directory';
const keyOf = (entry) => entry.place ?? `${entry.type} ${entry.name}`;
const byKey = (entries) => new Map(entries.map((entry) => [keyOf(entry), entry]));
const timeOf = (entry) => entry.removed ?? entry.modified ?? '';
const orders = {
  name: (a, b) => compareNames(a.name, b.name),
  size: (a, b) => (a.bytes ?? 0) - (b.bytes ?? 0),
  time: (a, b) => Number(timeOf(a) > timeOf(b)) - Number(timeOf(a) < timeOf(b)),
};
const tapOpens = (event) => event.pointerType === 'touch' || matchMedia('(max-width: 760px)').matches;

function lock(entry) {
  const label = `${isFolder(entry) ? 'New files are' : 'It is'} ${encryptionWords(entry)}`;
  return h('span', { class: 'is', role: 'img', 'aria-label': label, title: label }, icon('lock'));
}

export class Table {
  // `view` has open(entry), up(), remove(entries) and selected(entries). `order` is {by, descending};
  // the table changes that object, so its owner can keep it.
  constructor(view, { label, timeTitle, order, signal }) {
    Object.assign(this, { view, order, entries: [], chosen: new Map(), at: -1, anchor: -1 });
    this.titles = { name: 'Name', size: 'Size', time: timeTitle };
    this.all = h('input', { type: 'checkbox', 'aria-label': 'Select all', onchange: () => (this.all.checked ? this.selectAll() : this.clear()) });
    this.head = h('div', { class: 'head', role: 'row', 'aria-rowindex': '1' });
    this.rows = h('div', { class: 'rows', role: 'rowgroup' });
    this.element = h('div', { class: 'table', role: 'grid', tabindex: '0', 'aria-label': label, 'aria-multiselectable': 'true', 'data-home': true },
      this.head, this.rows);
    this.element.addEventListener('scroll', () => { if (this.firstRow() !== this.drawnFrom) this.draw(); });
    this.rows.addEventListener('mousedown', (event) => { event.preventDefault(); this.element.focus(); });
    addEventListener('keydown', (event) => {
      if (event.target === this.element || event.target.matches('body, main')) this.press(event);
    }, { signal });
    const sizes = new ResizeObserver(() => this.draw());
    sizes.observe(this.element);
    signal.addEventListener('abort', () => sizes.disconnect());
    this.drawHead();
  }

  // Entries that are no longer shown leave the selection.
  show(entries) {
    const { by, descending } = this.order;
    const current = this.entries[this.at];
    const before = JSON.stringify(this.selection());
    this.entries = [...entries].sort((a, b) => isFolder(b) - isFolder(a) || (descending ? -1 : 1) * (orders[by](a, b) || orders.name(a, b)));
    this.at = current ? this.entries.findIndex((entry) => keyOf(entry) === keyOf(current)) : -1;
    this.anchor = this.at;
    const selection = this.chosen.size ? this.entries.filter((entry) => this.chosen.has(keyOf(entry))) : [];
    this.chosen = byKey(selection);
    this.element.setAttribute('aria-rowcount', entries.length + 1);
    this.draw();
    if (JSON.stringify(selection) !== before) this.view.selected(selection);
  }

  selection() { return [...this.chosen.values()]; }

  sortBy(by) {
    Object.assign(this.order, { by, descending: by === this.order.by ? !this.order.descending : by !== 'name' });
    this.drawHead();
    this.show(this.entries);
  }

  drawHead() {
    const { by, descending } = this.order;
    this.head.replaceChildren(h('span', { role: 'columnheader', class: 'pick' }, this.all, h('span', { class: 'unseen' }, 'Selected')),
      ...Object.entries(this.titles).map(([column, title]) =>
        h('span', { role: 'columnheader', class: column, 'aria-sort': column === by && (descending ? 'descending' : 'ascending') },
          h('button', { type: 'button', 'data-repeats': true, onclick: () => this.sortBy(column) }, title, column === by && icon(descending ? 'down' : 'up')))));
  }

  firstRow() { return Math.max(0, Math.floor(this.element.scrollTop / rowHeight) - spareRows); }

  draw() {
    this.rows.style.height = `${this.entries.length * rowHeight}px`;
    this.head.hidden = this.entries.length === 0;
    const first = this.firstRow();
    const end = first + Math.ceil(this.element.clientHeight / rowHeight) + 2 * spareRows;
    this.drawnFrom = first;
    this.rows.replaceChildren(...this.entries.slice(first, end).map((entry, i) => this.row(entry, first + i)));
    this.all.checked = this.chosen.size > 0 && this.chosen.size === this.entries.length;
    this.all.indeterminate = this.chosen.size > 0 && !this.all.checked;
    if (this.at >= first && this.at < end) this.element.setAttribute('aria-activedescendant', `row-${this.at}`);
    else this.element.removeAttribute('aria-activedescendant');
  }

  row(entry, index) {
    const chosen = this.chosen.has(keyOf(entry));
    const row = h('div', { class: 'entry', role: 'row', id: `row-${index}`, 'aria-rowindex': index + 2, 'aria-selected': String(chosen) },
      h('span', { role: 'gridcell', class: 'pick' }, h('input', { type: 'checkbox', tabindex: '-1', checked: chosen, 'aria-label': 'Select' })),
      h('span', { role: 'gridcell', class: 'name', title: entry.name }, icon(isFolder(entry) ? 'folder' : kindOf(entry.name)), named(entry.name),
        entry.target && h('span', { class: 'quiet' }, '→ ', named(entry.target)), isEncrypted(entry) && lock(entry)),
      h('span', { role: 'gridcell', class: 'size' }, entry.deleted ? 'deleted' : !isFolder(entry) && !entry.file_type && size(entry.bytes)),
      h('span', { role: 'gridcell', class: 'time' }, timeOf(entry) && date(timeOf(entry))));
    row.style.transform = `translateY(${index * rowHeight}px)`;
    row.classList.toggle('at', index === this.at);
    row.classList.toggle('deleted', Boolean(entry.deleted));
    row.addEventListener('click', (event) => this.click(index, event));
    return row;
  }

  click(index, event) {
    const entry = this.entries[index];
    const [range, toggle] = [event.shiftKey, event.ctrlKey || event.metaKey || Boolean(event.target.closest('.pick'))];
    if (!range && !toggle && isFolder(entry) && !entry.place && tapOpens(event)) {
      this.view.open(entry);
      return;
    }
    onDoubleClick(range || toggle ? null : () => this.view.open(entry));
    this.choose(index, { range, toggle });
  }

  choose(index, { range = false, toggle = false } = {}) {
    const entry = this.entries[index];
    if (!entry) return;
    if (range && this.anchor >= 0) {
      this.chosen = byKey(this.entries.slice(Math.min(this.anchor, index), Math.max(this.anchor, index) + 1));
    } else {
      if (!toggle) this.chosen = byKey([entry]);
      else if (!this.chosen.delete(keyOf(entry))) this.chosen.set(keyOf(entry), entry);
      this.anchor = index;
    }
    this.view.selected(this.selection());  // first, as the panel may take height from the table
    this.goTo(index);
  }

  goTo(index) {
    this.at = index;
    const top = index * rowHeight;
    const lowest = top + 2 * rowHeight - this.element.clientHeight;  // the head takes a row
    this.element.scrollTop = Math.min(top, Math.max(lowest, this.element.scrollTop));
    this.draw();
  }

  select(entries) {
    this.chosen = byKey(entries);
    this.draw();
    this.view.selected(this.selection());
  }
  selectAll() { this.select(this.entries); }
  clear() { this.select([]); }

  press(event) {
    const page = Math.max(1, Math.floor(this.element.clientHeight / rowHeight) - 2);
    const control = event.ctrlKey || event.metaKey;
    const wanted = { ArrowDown: this.at + 1, ArrowUp: this.at - 1, PageDown: this.at + page, PageUp: this.at - page, Home: 0, End: Infinity }[event.key];
    const index = Math.min(Math.max(wanted, 0), this.entries.length - 1);
    if (wanted !== undefined && control) this.goTo(index);
    else if (wanted !== undefined) this.choose(index, { range: event.shiftKey });
    else if (event.key === 'a' && control) this.selectAll();
    else if (event.key === ' ') this.choose(this.at, { toggle: true });
    else if (event.key === 'Enter' && this.at >= 0) this.view.open(this.entries[this.at]);
    else if (event.key === 'Delete' && this.chosen.size && !event.repeat) this.view.remove(this.selection());
    else if (event.key === 'Backspace') this.view.up();
    else if (event.key === 'Escape') this.clear();
    else return;
    event.preventDefault();
    this.element.focus();
  }
}
