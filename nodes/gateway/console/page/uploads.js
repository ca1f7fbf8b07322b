// Uploads: files and folders on their way into the cluster, some at a time, with their progress. They
// go on whatever place is shown; a tray at the lower edge tells of them.

import { button, commandLine, complain, count, done, duration, h, join, last, parent, post, quoted, s3Line, sample, size, tell }
  from './common.js';
import { discard, isSameFile, transfer, unfinished } from './transfer.js';
import { versioningOf } from './versions.js';

const atOnce = 3;
export const uploads = [];  // {file, path, state, sent, error}; state: waits, runs, done, exists, failed
const tray = h('section', { class: 'tray', 'aria-label': 'Uploads', hidden: true });
document.body.append(tray);
const bar = h('div', { class: 'grow' });
let seen = [];
let left = null;

const having = (...states) => uploads.filter((upload) => states.includes(upload.state));

async function send(upload) {
  upload.state = 'runs';
  upload.stopper = new AbortController();
  try {
    await transfer(upload, upload.stopper.signal, (bytes) => { upload.sent = bytes; });
    upload.state = 'done';
    tell('stored', parent(upload.path));
  } catch (error) {
    upload.error = error.message;
    upload.state = error.code === 'exists' ? 'exists' : 'failed';
    if (error.name === 'AbortError') giveUp(upload);
  }
  next();
}

function giveUp(upload) {
  upload.state = 'stopped';
  discard(upload.path).catch(complain);
}

function next() {
  for (const upload of having('waits').slice(0, atOnce - having('runs').length)) send(upload);
  show();
}

function stop() {
  for (const upload of having('waits')) upload.state = 'stopped';
  for (const upload of having('runs')) upload.stopper.abort();
  show();
}

function again(upload, replace) {
  upload.replace = replace;
  upload.state = 'waits';
  next();
}

export function progress() {
  const all = having('waits', 'runs', 'done');
  const total = all.reduce((sum, upload) => sum + upload.file.size, 0);
  const sent = all.reduce((sum, upload) => sum + (upload.state === 'done' ? upload.file.size : upload.sent || 0), 0);
  return { total, sent, open: having('waits', 'runs').length, files: all.length, left };
}

export function uploadBar() {
  const { total, sent, open, files } = progress();
  const rest = left ? `, ${duration(left)} left` : '';
  const what = files === 1 ? last(having('waits', 'runs', 'done')[0].path) : count(files, 'file');
  const text = open ? `Storing ${what}: ${size(sent)} of ${size(total)}${rest}` : `${what} stored, ${size(total)}`;
  return [h('p', { dir: 'auto', class: 'cut' }, text), h('progress', { max: total || 1, value: String(sent || (open ? 0 : 1)), 'aria-label': text })];
}

function show() {
  const { open, files } = progress();
  const troubled = having('exists', 'failed');
  tray.hidden = uploads.length === 0;
  if (tray.hidden) return;
  const close = () => { uploads.length = 0; seen = []; show(); };
  bar.replaceChildren(...(files ? uploadBar() : [h('p', { class: 'strong' }, 'Not stored')]));
  tray.replaceChildren(
    h('div', { class: 'row' }, bar,
      open ? button('Stop', stop, { class: 'plain' }) : button('Close', close, { class: 'plain' })),
    h('ul', {}, troubled.slice(0, 5).map((upload) => h('li', { class: 'row' },
      h('p', { class: 'grow', dir: 'auto' }, upload.state === 'exists'
        ? `${last(upload.path)} is there already.` : `${last(upload.path)}: ${upload.error}`),
      button(upload.state === 'exists' ? 'Replace' : 'Resume', () => again(upload, upload.replace || upload.state === 'exists'), { class: 'plain strong' }),
      button('Skip', () => { giveUp(upload); show(); }, { class: 'plain' })))),
    troubled.length > 5 ? h('p', { class: 'quiet' }, `and ${troubled.length - 5} more`) : '');
  if (!open && !troubled.length) {
    const names = having('done');
    if (names.length) done.unshift({ text: `Stored ${names.length === 1 ? names[0].path : count(names.length, 'file')}`, line: lineFor(names), at: new Date() });
    setTimeout(() => { if (!having('waits', 'runs', 'exists', 'failed').length) close(); }, 4000);
  }
}
setInterval(() => {
  if (!having('runs').length) return;
  const { total, sent } = progress();
  left = sample(seen, total - sent);
  bar.replaceChildren(...uploadBar());  // the buttons stay under the pointer
}, 300);

function lineFor(stored) {
  const top = stored[0];
  if (top.versioning) {  // only a gateway keeps the former version
    const [name, ...deeper] = top.below.split('/');
    return s3Line('s3', 'cp', ...(deeper.length ? ['--recursive'] : []), name, `s3:/${join(top.into, name)}`);
  }
  return top.below.includes('/')
    ? `dogfs put -r ${quoted(top.below.split('/')[0])} ${quoted(`${top.into === '/' ? '' : top.into}/`)}`
    : commandLine('put', top.below, top.path);
}

// `files`: [{file, below}], where `below` is the path below the directory `into`.
export async function upload(files, into) {
  const directories = new Set(files.filter(({ below }) => below.includes('/')).map(({ below }) => parent(`/${below}`)));
  try {
    for (const directory of directories)
      await post('/directories', { path: join(into, directory.slice(1)), parents: true });
  } catch (error) {
    return complain(error);
  }
  const versioning = await versioningOf(into).catch(() => undefined);
  for (const { file, below } of files)
    uploads.push({ file, below, into, versioning, path: join(into, below), state: 'waits', sent: 0 });
  if (directories.size) tell('stored', into);
  return next();
}

// Folders that were dropped are walked; a browser gives their names in portions.
async function walk(entry, above, out) {
  if (entry.isFile) {
    out.push({ file: await new Promise((resolve, reject) => { entry.file(resolve, reject); }), below: above + entry.name });
    return;
  }
  const reader = entry.createReader();
  for (;;) {
    const some = await new Promise((resolve, reject) => { reader.readEntries(resolve, reject); });
    if (!some.length) return;
    for (const one of some) await walk(one, `${above}${entry.name}/`, out);
  }
}
export async function dropped(transfer, into) {
  const entries = [...transfer.items].map((item) => item.webkitGetAsEntry()).filter(Boolean);
  const files = [];
  try {
    for (const entry of entries) await walk(entry, '', files);
  } catch {
    return complain(new Error('the browser cannot read what was dropped'));
  }
  return upload(files, into);
}
export function choose(into, folder) {
  const input = h('input', { type: 'file', multiple: true, webkitdirectory: folder });
  input.addEventListener('change', () =>
    upload([...input.files].map((file) => ({ file, below: file.webkitRelativePath || file.name })), into));
  input.click();
}

// Uploads in parts that were begun in this browser, and that the tray does not have.
export const interrupted = () => unfinished().filter(({ path }) => !having('waits', 'runs', 'failed', 'exists').some((one) => one.path === path));
// A page cannot open a file by itself: it has to be chosen again.
export function resume(begun) {
  const input = h('input', { type: 'file' });
  input.addEventListener('change', () => {
    const [file] = input.files;
    if (isSameFile(begun, file)) upload([{ file, below: last(begun.path) }], parent(begun.path));
    else complain(new Error(`this is another file, or it has changed; choose ${last(begun.path)} as it was, or discard the upload`));
  });
  input.click();
}
addEventListener('beforeunload', (event) => { if (having('waits', 'runs').length) event.preventDefault(); });
