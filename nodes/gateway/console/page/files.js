// Files: the table of a directory, and what is selected beside it.

import { ask, button, call, command, commandLine, complain, count, date, duration, encoded, events, field, fileAddress, get, h,
  icon, join, last, notice, number, parent, placeOf, post, quoted, s3Line, sentence, size, waiting } from './common.js';
import { quotaSection } from './quota.js';
import { shardMap } from './shards.js';
import { readAll, Table } from './table.js';
import { choose, dropped } from './uploads.js';
import { restoreLine, versioningOf, versioningSection, versionList } from './versions.js';

const pictures = /\.(png|jpe?g|gif|webp|avif|bmp|ico)$/i;
const texts = /\.(txt|md|csv|json|xml|ya?ml|log|ini|toml|html?|css|js|ts|py|sh|c|cc|cpp|h|hpp|rs|go|java|sql|svg)$/i;
const previewBytes = 20000;
const hidden = (path, name) => (path === '/' && name.startsWith('.')) || name === '%s3-uploads' || name === '%s3-versions';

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

const fact = (name, value) => h('div', {}, h('dt', {}, name), h('dd', {}, value));

export function share(path) {
  const times = [[3600, 'an hour'], [86400, 'a day'], [604800, 'a week']];
  ask({
    title: `Share ${last(path)}`,
    fields: [h('p', {}, 'Whoever has the link can read this file, without a key, for'),
      h('label', {}, h('span', { class: 'unseen' }, 'How long'),
        h('select', { name: 'seconds' }, times.map(([seconds, text]) => h('option', { value: String(seconds) }, text))))],
    verb: 'Make a link',
    line: ({ seconds }) => s3Line('s3', 'presign', '--expires-in', seconds, `s3:/${path}`),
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

  end() {
    this.ended.abort();
    this.reading?.abort();
    clearTimeout(this.typed);
  }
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

  // Reads anew, and selects that name.
  reveal(name) {
    this.wanted = name;
    return this.read();
  }

  async read() {
    if (this.ended.signal.aborted) return;
    this.reading?.abort();
    this.reading = new AbortController();
    const { signal } = this.reading;
    const prefix = this.search.value;
    const address = `${placeOf(this.path)}${prefix ? `?find=${encodeURIComponent(prefix)}` : ''}`;
    if (!this.wanted && prefix !== (this.shown || '')) history.replaceState(null, '', address);
    this.shown = prefix;
    try {
      this.versioning = await waiting(this.state, `Reading ${this.path}…`, versioningOf(this.path).catch(() => false));
      await waiting(this.state, `Reading ${this.path}…`, readAll('/list', { path: this.path, prefix: prefix || undefined }, signal, (all, more) => {
        const entries = all.filter((entry) => !hidden(this.path, entry.name));
        this.state.replaceChildren();
        this.count.textContent = entries.length ? number(entries.length) + (more ? ' so far…' : '') : '';
        this.table.show(entries, more);
        if (!more && !entries.length) this.empty(prefix);
      }));
      this.chooseWanted();
      if (prefix && this.versioning && this.table.entries[0]?.name !== prefix) this.state.append(this.versions(prefix));
    } catch (error) {
      if (error.name === 'AbortError') return;
      this.table.show([], false);
      this.count.textContent = '';
      this.state.replaceChildren(h('p', { class: 'error' }, error.message));
    }
  }

  // Also of a file that was deleted.
  versions(name) {
    const section = h('section', { 'aria-label': 'Versions' });
    versionList(join(this.path, name), () => this.reveal(name)).then((list) => section.append(...list),
      (error) => section.append(h('p', { class: 'quiet' }, sentence(error.message))));
    return section;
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
      command(this.removeLine(entries.slice(0, 20)) + (entries.length > 20 ? ' …' : ''))];
  }

  details(entry) {
    const path = join(this.path, entry.name);
    const folder = entry.type === 'directory';
    const seen = h('div', { class: 'preview' });
    const where = h('div', {});
    const facts = h('dl', {}, folder ? null : fact('Size', h('span', { title: `${number(entry.bytes)} bytes` }, size(entry.bytes))),
      fact('Changed', date(entry.modified)), fact('Kept as', policyText(entry.policy)));
    const settings = h('div', { class: 'settings' });
    const again = () => this.reveal(entry.name);
    get('/stat', { path }).then((found) => {
      if (found.retention) facts.append(fact('Locked', ['until ', date(found.retention.until), ` (${found.retention.mode.toLowerCase()})`]));
      if (found.legal_hold) facts.append(fact('Locked', 'by a legal hold'));
      if (!found.below) return;
      facts.prepend(fact('Holds', `${count(found.below.entries, 'entry', 'entries')}, ${size(found.below.bytes)}`));
      settings.append(quotaSection(found, again), this.path === '/' ? versioningSection(found, again) : '');
    }, (error) => settings.append(h('p', { class: 'quiet' }, sentence(error.message))));
    if (!folder) {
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
      settings,
      !folder && this.versioning && this.versions(entry.name),
      folder ? null : h('section', {}, h('h3', {}, 'Where it is'), where),
      h('section', {}, h('h3', {}, 'The same in a terminal'),
        command(folder ? commandLine('get', '-r', path, '.') : commandLine('get', path, '.')),
        folder ? null : command(commandLine('why', path)),
        command(this.removeLine([entry]))),
    ].filter(Boolean);
  }

  make() {
    ask({
      title: 'Make a directory', verb: 'Make', fields: [field('Name', 'name', { required: true, dir: 'auto' })],
      line: ({ name }) => commandLine('mkdir', join(this.path, name || 'NAME')),
      act: async ({ name }) => {
        await post('/directories', { path: join(this.path, name) });
        await this.reveal(name);
      },
    });
  }

  move(entry) {
    const from = join(this.path, entry.name);
    const line = (to) => (this.keepsVersion(entry) ? s3Line('s3', 'mv', `s3:/${from}`, `s3:/${to}`) : commandLine('mv', from, to));
    const dialog = ask({
      title: 'Rename or move', verb: 'Move', fields: [field('New path', 'to', { required: true, value: from, dir: 'auto' })],
      line: ({ to }) => line(to),
      act: async ({ to }) => {
        await post('/move', { from, to });
        notice(`${from} is now ${to}`, { line: line(to), action: 'Undo',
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

  keepsVersion(entry) { return Boolean(this.versioning) && entry.type === 'file'; }

  removeLine(entries) {
    const pathOf = (entry) => join(this.path, entry.name);
    const plain = entries.filter((entry) => !this.keepsVersion(entry));
    const lines = entries.filter((entry) => this.keepsVersion(entry)).map((entry) => s3Line('s3', 'rm', `s3:/${pathOf(entry)}`));
    if (plain.length) lines.push(commandLine('rm', ...(plain.some((entry) => entry.type === 'directory') ? ['-r'] : []), ...plain.map(pathOf)));
    return lines.join('\n');
  }

  // With a trash or versions it is done at once, and can be taken back; else it is for good.
  async remove(entries) {
    const paths = entries.map((entry) => join(this.path, entry.name));
    const name = entries.length === 1 ? entries[0].name : count(entries.length, 'entry', 'entries');
    const line = this.removeLine(entries);
    const removed = [];
    let why = 'This cluster keeps no trash, so it cannot be taken back. To keep what is removed: dogfs trash 30d';
    const act = async () => {
      for (const [i, path] of paths.entries())
        removed.push(await call('DELETE', `/files${encoded(path)}`, { query: { recursive: entries[i].type === 'directory' || undefined } }));
      this.table.clear();
      await this.read();
    };
    try {
      const { kept_seconds: kept } = await get('/trash', { limit: 1 });
      this.versioning = await versioningOf(this.path);
      const versions = entries.filter((entry) => this.keepsVersion(entry)).length;
      if (versions && this.versioning !== 'Enabled') {
        why = 'Versions are suspended in this bucket: what was stored without a version cannot be taken back.';
      } else if (kept || versions === entries.length) {
        await act();
        notice(versions ? `${name} is deleted; versions stay` : `${name} is in the trash for ${duration(kept)}`,
          { line, action: 'Take back', act: () => this.takeBack(removed) });
        return;
      }
    } catch (error) {
      complain(error);
      return;
    }
    ask({
      title: `Delete ${name} for good?`, verb: 'Delete for good', danger: true, line: () => line,
      fields: [h('p', {}, why),
        field(`Type ${entries.length === 1 ? 'its name' : 'the number of entries'} to confirm`, 'name', { required: true, dir: 'auto' })],
      act: async ({ name: typed }) => {
        if (typed !== (entries.length === 1 ? name : String(entries.length))) throw new Error('that is not what is to be deleted');
        await act();
        notice(`${name} is deleted`, { line });
      },
    });
  }

  async takeBack(removed) {
    const paths = removed.map((one) => one.removed);
    const line = removed.map(({ removed: path, version }) => (version ? restoreLine(path, version) : commandLine('trash', 'restore', path))).join('\n');
    try {
      for (const { removed: path, version } of removed) await post(version ? '/versions/restore' : '/trash/restore', { path, version });
      notice(paths.length === 1 ? `${paths[0]} is back` : `${count(paths.length, 'entry', 'entries')} are back`, { line });
    } catch (error) {
      complain(error);
    }
    this.soon();
  }
}
