// Files: the table of a directory, what is selected beside it, and the trash.

import { ask, button, call, command, commandLine, complain, count, date, duration, encoded, events, field,
  fileAddress, get, h, icon, join, last, notice, number, parent, placeOf, post, quoted, size, waiting } from './common.js';
import { choose, dropped } from './uploads.js';

const rowHeight = 40;
const pictures = /\.(png|jpe?g|gif|webp|avif|bmp|ico)$/i;
const texts = /\.(txt|md|csv|json|xml|ya?ml|log|ini|toml|html?|css|js|ts|py|sh|c|cc|cpp|h|hpp|rs|go|java|sql|svg)$/i;
const previewBytes = 20000;
const hidden = (path, name) => (path === '/' && name.startsWith('.')) || name === '%s3-uploads';

// --- The table, of which only the rows in sight exist ---

class Table {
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

  show(entries, more) {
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
async function readAll(path, query, signal, show) {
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

// --- What is selected: preview, what can be done, and where it lies ---

const policyText = (policy) => {
  const coded = /^rs-(\d+)-(\d+)$/.exec(policy);
  if (coded) return `${policy}: any ${coded[2]} of ${Number(coded[1]) + Number(coded[2])} servers may fail`;
  const copies = /^rep-(\d+)$/.exec(policy);
  return copies ? `${count(Number(copies[1]), 'copy', 'copies')}, on as many servers` : policy;
};

async function preview(path, entry, place) {
  if (pictures.test(entry.name) && entry.bytes < 50e6) {
    const image = h('img', { src: fileAddress(path), alt: `Preview of ${entry.name}` });
    image.addEventListener('error', () => place.replaceChildren());
    place.replaceChildren(image);
  } else if (texts.test(entry.name) && entry.bytes > 0) {
    const response = await fetch(fileAddress(path), { headers: { Range: `bytes=0-${previewBytes - 1}` } });
    if (!response.ok) return;
    const text = new TextDecoder().decode(await response.arrayBuffer());
    place.replaceChildren(h('pre', { tabindex: '0', dir: 'auto', 'aria-label': `Beginning of ${entry.name}` }, text));
  }
}

const words = { there: 'there', lost: 'lost', silent: 'no answer', missing: 'missing' };
const blocksDrawn = 300;

// Each server is a row, each block of the file a square in it.
function shardMap(found) {
  if (found.in_metadata) return h('p', {}, 'It is small, and lies in the metadata, on each metadata server.');
  const servers = new Map();
  for (const block of found.blocks.slice(0, blocksDrawn))
    for (const shard of block.shards) {
      const name = shard.server || 'no server';
      if (!servers.has(name)) servers.set(name, []);
      servers.get(name).push(shard.state);
    }
  const margin = Math.min(...found.blocks.map((block) => block.there - block.needed));
  const lack = found.blocks.filter((block) => block.there < block.shards.length).length;
  const [first] = found.blocks;
  const state = !lack ? `${count(found.blocks.length, 'block')}, with all shards.`
    : found.blocks.length === 1 ? `${first.there} of ${first.shards.length} shards are there, and ${first.needed} would do.`
      : `${number(lack)} of ${count(found.blocks.length, 'block')} lack shards.`;
  const safe = margin < 0 ? 'It cannot be read now.' : margin === 0 ? 'The next loss may make it unreadable.'
    : lack ? `${count(margin, 'more server')} may fail.` : `Any ${count(margin, 'server')} may fail.`;
  const rows = [...servers].sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true })).map(([name, states]) => {
    const worst = ['silent', 'lost', 'missing'].find((state) => states.includes(state)) || 'there';
    return h('tr', {}, h('th', { scope: 'row' }, name),
      h('td', { class: 'squares', 'aria-hidden': 'true' }, states.map((state) => h('i', { class: state }))),
      h('td', {}, worst === 'there' ? count(states.length, 'shard') : words[worst]));
  });
  return [
    h('p', {}, `${state} ${safe}`),
    h('table', { class: 'shards' }, h('caption', { class: 'unseen' }, 'Shards by server'), h('tbody', {}, rows)),
    found.blocks.length > blocksDrawn ? h('p', { class: 'quiet' }, `The first ${blocksDrawn} blocks are drawn.`) : ''];
}

const fact = (name, value) => h('div', {}, h('dt', {}, name), h('dd', {}, value));

export function share(path) {
  const times = [[3600, 'an hour'], [86400, 'a day'], [604800, 'a week']];
  ask({
    title: `Share ${last(path)}`,
    fields: [h('p', {}, 'Whoever has the link can read this file, without a key, for'),
      h('label', {}, h('span', { class: 'unseen' }, 'How long'),
        h('select', { name: 'seconds' }, times.map(([seconds, text]) => h('option', { value: String(seconds) }, text))))],
    verb: 'Make a link',
    line: ({ seconds }) => `aws s3 presign --expires-in ${seconds} ${quoted(`s3:/${path}`)}`,
    act: async ({ seconds }) => {
      const link = await post('/share', { path, seconds: Number(seconds) });
      ask({ title: 'The link', verb: 'Done', act: () => {}, cancel: false,
        fields: [h('p', {}, 'It works until ', date(link.ends), '.'), command(link.url)] });
    },
  });
}

// --- The place ---

export class Files {
  constructor(place, { path, query }) {
    this.path = path || '/';
    this.element = place;
    this.ended = new AbortController();
    this.aside = h('aside', { class: 'details', 'aria-label': 'Selected', hidden: true });
    this.table = new Table(this);
    this.search = h('input', { type: 'search', placeholder: 'Find', 'aria-label': 'Find names that begin with', value: query.get('find') || '' });
    this.search.addEventListener('input', () => {
      clearTimeout(this.typed);
      this.typed = setTimeout(() => this.read(), 150);
    });
    this.state = h('div', { class: 'state', 'aria-live': 'polite' });
    this.count = h('span', { class: 'quiet', title: 'Entries' });
    place.replaceChildren(h('div', { class: 'files' }, h('div', { class: 'main' }, this.bar(), this.state, this.table.element), this.aside));
    const dropping = { signal: this.ended.signal };
    addEventListener('dragover', (event) => { event.preventDefault(); place.classList.add('drop'); }, dropping);
    addEventListener('dragleave', (event) => { if (!event.relatedTarget) place.classList.remove('drop'); }, dropping);
    addEventListener('drop', (event) => {
      event.preventDefault();
      place.classList.remove('drop');
      dropped(event.dataTransfer, this.path);
    }, dropping);
    events.addEventListener('stored', ({ detail }) => { if (detail === this.path) this.soon(); }, dropping);
    this.wanted = query.get('select');
    this.read();
  }

  end() { this.ended.abort(); }
  focusSearch() { this.search.focus(); }

  bar() {
    const names = this.path.split('/').filter(Boolean);
    const crumbs = names.map((name, i) => h('li', {}, h('a', { href: placeOf(`/${names.slice(0, i + 1).join('/')}`),
      'aria-current': i === names.length - 1 && 'page', title: name }, h('bdi', {}, name))));
    return h('div', { class: 'bar' },
      h('nav', { 'aria-label': 'Path' }, h('ol', {}, h('li', {}, h('a', { href: '#/files', 'aria-current': !names.length && 'page' }, 'All files')), crumbs,
        h('li', { class: 'count' }, this.count))),
      h('div', { class: 'row tools' }, this.search,
        button('Upload', () => choose(this.path), { icon: 'up', class: 'first', title: 'Files; or drop them anywhere' }),
        button('Folder', () => choose(this.path, true), { icon: 'up', class: 'roomy', title: 'Upload a folder', 'aria-label': 'Upload a folder' }),
        button('New', () => this.make(), { icon: 'add', title: 'Make a directory', 'aria-label': 'New directory' }),
        h('a', { href: '#/trash', class: 'button' }, icon('remove'), h('span', {}, 'Trash'))));
  }

  soon() {
    clearTimeout(this.again);
    this.again = setTimeout(() => this.read(), 200);
  }

  async read() {
    this.reading?.abort();
    this.reading = new AbortController();
    const { signal } = this.reading;
    const prefix = this.search.value;
    const address = `${placeOf(this.path)}${prefix ? `?find=${encodeURIComponent(prefix)}` : ''}`;
    if (!this.wanted && prefix !== (this.shown || '')) history.replaceState(null, '', address);
    this.shown = prefix;
    try {
      await waiting(this.state, `Reading ${this.path}…`, readAll('/list', { path: this.path, prefix: prefix || undefined }, signal, (all, more) => {
        const entries = all.filter((entry) => !hidden(this.path, entry.name));
        this.state.replaceChildren();
        this.count.textContent = entries.length ? number(entries.length) + (more ? ' so far…' : '') : '';
        this.table.show(entries, more);
        if (!more && !entries.length) this.empty(prefix);
      }));
      this.chooseWanted();
    } catch (error) {
      if (error.name === 'AbortError') return;
      this.table.show([], false);
      this.count.textContent = '';
      this.state.replaceChildren(h('p', { class: 'error' }, error.message));
    }
  }

  chooseWanted() {
    const name = this.wanted;
    this.wanted = null;
    const index = name ? this.table.entries.findIndex((entry) => entry.name === name) : -1;
    if (index >= 0) this.table.choose(index);
  }

  empty(prefix) {
    if (prefix) return this.state.replaceChildren(h('p', {}, `No name here begins with “${prefix}”.`));
    return this.state.replaceChildren(h('div', { class: 'empty' },
      h('h2', {}, this.path === '/' ? 'No files yet' : 'Nothing in here'),
      h('p', {}, 'Drop files or folders anywhere on this page, or store them from a terminal:'),
      command(`dogfs put -r photos ${quoted(join(this.path, ''))}`)));
  }

  open(entry) {
    const path = join(this.path, entry.name);
    if (entry.type === 'directory') location.hash = placeOf(path);
    else this.download(path);
  }
  up() { if (this.path !== '/') location.hash = `${placeOf(parent(this.path))}?select=${encodeURIComponent(last(this.path))}`; }
  download(path) { h('a', { href: fileAddress(path), download: last(path) }).click(); }

  selected(entries) {
    this.aside.hidden = entries.length === 0;
    const one = entries.length === 1 ? entries[0] : null;
    history.replaceState(null, '', placeOf(this.path) + (one ? `?select=${encodeURIComponent(one.name)}` : ''));
    this.aside.replaceChildren(...(one ? this.details(one) : this.several(entries)));
    this.aside.scrollTop = 0;
  }

  close() { return h('button', { type: 'button', class: 'plain', 'aria-label': 'Close', onclick: () => { this.table.clear(); this.table.element.focus(); } }, icon('close')); }

  several(entries) {
    const bytes = entries.reduce((sum, entry) => sum + entry.bytes, 0);
    return [h('div', { class: 'row top' }, h('h2', { class: 'grow' }, `${number(entries.length)} selected`), this.close()),
      h('p', {}, `${size(bytes)} in files`),
      h('div', { class: 'row actions' }, button('Delete', () => this.remove(entries), { icon: 'remove' })),
      command(commandLine('rm', '-r', ...entries.slice(0, 20).map((entry) => join(this.path, entry.name))) + (entries.length > 20 ? ' …' : ''))];
  }

  details(entry) {
    const path = join(this.path, entry.name);
    const folder = entry.type === 'directory';
    const seen = h('div', { class: 'preview' });
    const where = h('div', {});
    const facts = h('dl', {}, folder ? null : fact('Size', h('span', { title: `${number(entry.bytes)} bytes` }, size(entry.bytes))),
      fact('Changed', date(entry.modified)), fact('Kept as', policyText(entry.policy)));
    if (folder) {
      get('/stat', { path }).then(({ below }) => facts.prepend(fact('Holds', `${count(below.entries, 'entry', 'entries')}, ${size(below.bytes)}`)), complain);
    } else {
      preview(path, entry, seen).catch(() => {});
      waiting(where, 'Asking the servers…', get('/shards', { path })).then((found) => where.replaceChildren(...[shardMap(found)].flat()),
        (error) => where.replaceChildren(h('p', { class: 'error' }, error.message)));
    }
    return [
      h('div', { class: 'row top' }, h('h2', { class: entry.name.length > 60 ? 'grow long' : 'grow' }, h('bdi', {}, entry.name)), this.close()),
      seen,
      h('div', { class: 'row actions' },
        folder ? h('a', { class: 'button', href: placeOf(path) }, icon('directory'), 'Open')
          : h('a', { class: 'button', href: fileAddress(path), download: entry.name }, icon('download'), 'Download'),
        button('Rename', () => this.move(entry), { icon: 'rename' }),
        folder || this.path === '/' ? null : button('Share', () => share(path), { icon: 'share' }),
        button('Delete', () => this.remove([entry]), { icon: 'remove' })),
      facts,
      folder ? null : h('section', {}, h('h3', {}, 'Where it is'), where),
      h('section', {}, h('h3', {}, 'The same in a terminal'),
        command(folder ? commandLine('get', '-r', path, '.') : commandLine('get', path, '.')),
        folder ? null : command(commandLine('why', path)),
        command(folder ? commandLine('rm', '-r', path) : commandLine('rm', path))),
    ].filter(Boolean);
  }

  make() {
    ask({
      title: 'Make a directory', verb: 'Make', fields: [field('Name', 'name', { required: true, dir: 'auto' })],
      line: ({ name }) => commandLine('mkdir', join(this.path, name || 'NAME')),
      act: async ({ name }) => {
        await post('/directories', { path: join(this.path, name) });
        this.wanted = name;
        await this.read();
      },
    });
  }

  move(entry) {
    const from = join(this.path, entry.name);
    const dialog = ask({
      title: 'Rename or move', verb: 'Move', fields: [field('New path', 'to', { required: true, value: from, dir: 'auto' })],
      line: ({ to }) => commandLine('mv', from, to),
      act: async ({ to }) => {
        await post('/move', { from, to });
        notice(`${from} is now ${to}`, { line: commandLine('mv', from, to), action: 'Undo',
          act: () => post('/move', { from: to, to: from }).then(() => this.soon(), complain) });
        this.table.clear();
        if (parent(to) === this.path) this.wanted = last(to);
        await this.read();
      },
    });
    const input = dialog.querySelector('input');
    const dot = entry.type === 'file' ? from.lastIndexOf('.') : -1;
    input.setSelectionRange(from.lastIndexOf('/') + 1, dot > from.lastIndexOf('/') + 1 ? dot : from.length);
  }

  // With a trash it is done at once, and can be taken back; without one it is for good.
  async remove(entries) {
    const paths = entries.map((entry) => join(this.path, entry.name));
    const name = entries.length === 1 ? entries[0].name : count(entries.length, 'entry', 'entries');
    const line = commandLine('rm', ...(entries.some((entry) => entry.type === 'directory') ? ['-r'] : []), ...paths);
    const act = async () => {
      for (const [i, path] of paths.entries())
        await call('DELETE', `/files${encoded(path)}`, { query: { recursive: entries[i].type === 'directory' || undefined } });
      this.table.clear();
      await this.read();
    };
    try {
      const { kept_seconds: kept } = await get('/trash', { limit: 1 });
      if (kept) {
        await act();
        notice(`${name} is in the trash for ${duration(kept)}`, { line, action: 'Take back', act: () => this.takeBack(paths) });
        return;
      }
    } catch (error) {
      complain(error);
      return;
    }
    ask({
      title: `Delete ${name} for good?`, verb: 'Delete for good', danger: true, line: () => line,
      fields: [h('p', {}, 'This cluster keeps no trash, so it cannot be taken back. To keep what is removed: dogfs trash 30d'),
        field(`Type ${entries.length === 1 ? 'its name' : 'the number of entries'} to confirm`, 'name', { required: true, dir: 'auto' })],
      act: async ({ name: typed }) => {
        if (typed !== (entries.length === 1 ? name : String(entries.length))) throw new Error('that is not what is to be deleted');
        await act();
        notice(`${name} is deleted`, { line });
      },
    });
  }

  async takeBack(paths) {
    try {
      for (const path of paths) await post('/trash/restore', { path });
      notice(paths.length === 1 ? `${paths[0]} is back` : `${count(paths.length, 'entry', 'entries')} are back`, { line: commandLine('trash', 'restore', ...paths) });
    } catch (error) {
      complain(error);
    }
    this.soon();
  }
}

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
