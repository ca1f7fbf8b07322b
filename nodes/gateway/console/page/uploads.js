// The queue of uploads, and the tray that shows it. Uploads go on whichever place is shown.

import { emit, post } from './api.js';
import { commandLine } from './commands.js';
import { button, fill, h, named, update } from './dom.js';
import { complain, record } from './notices.js';
import { join, last, parent } from './paths.js';
import { secondsLeft } from './status.js';
import { discard, isSameFile, transfer, unfinished } from './transfer.js';
import { count, duration, number, sentence, size } from './words.js';

const parallel = 3;
const failuresShown = 3;
const drawMs = 300;
const lingerMs = 4000;

// An upload, {file, below, into, path, sent, replace, error}, is in one of these sets.
const [queued, running, stored, conflicting, failed] = Array.from({ length: 5 }, () => new Set());
let onConflict = null;  // 'replace' or 'skip', once the user has decided for all
let samples = [];
let remainingSeconds = null;
let finishedAt = null;

const [meter, control, problems] = [h('div', { class: 'grow' }), h('div'), h('ul')];
export const tray = h('section', { class: 'tray', 'aria-label': 'Uploads', hidden: true }, h('div', { class: 'row' }, meter, control), problems);
export const uploadsRun = () => queued.size + running.size > 0;

const drop = (upload) => discard(upload.path).catch(complain);

async function send(upload) {
  try {
    await transfer(upload, upload.stopper.signal, (bytes) => { upload.sent = bytes; });
    stored.add(upload);
    emit('stored', parent(upload.path));
  } catch (error) {
    upload.error = error;
    const conflict = error.code === 'exists' && !upload.replace;
    if (error.name === 'AbortError') await (upload.resumable || drop(upload));
    else if (!conflict) failed.add(upload);
    else if (onConflict === 'replace') queued.add(Object.assign(upload, { replace: true }));
    else if (onConflict === 'skip') await drop(upload);
    else conflicting.add(upload);
  }
  running.delete(upload);
  startQueued();
}

function startQueued() {
  for (const upload of queued) {
    if (running.size === parallel) break;
    queued.delete(upload);
    running.add(Object.assign(upload, { sent: 0, stopper: new AbortController(), replace: upload.replace || onConflict === 'replace' }));
    upload.ended = send(upload);
  }
  if (tray.hidden || !uploadsRun()) draw();
}

// The parts of a `resumable` upload are kept.
export function stopUploads({ resumable = false } = {}) {
  queued.clear();
  for (const upload of running) Object.assign(upload, { resumable }).stopper.abort();
  return Promise.all([...running].map(({ ended }) => ended));
}

function retry(set, uploads, replace) {
  for (const upload of [...uploads]) {
    set.delete(upload);
    queued.add(Object.assign(upload, { replace: replace || upload.replace }));
  }
  startQueued();
  draw();
}

function skip(set, uploads) {
  for (const upload of [...uploads]) {
    set.delete(upload);
    drop(upload);
  }
  draw();
}

function totals() {
  const sum = (set, bytesOf) => [...set].reduce((all, upload) => all + bytesOf(upload), 0);
  const [waits, runs, done] = [queued, running, stored].map((set) => sum(set, ({ file }) => file.size));
  return { total: waits + runs + done, sent: done + sum(running, ({ sent }) => sent) };
}

export function uploadMeter() {
  const { total, sent } = totals();
  const files = queued.size + running.size + stored.size;
  const [only] = files === 1 ? [...queued, ...running, ...stored] : [];
  const what = only ? named(last(only.path)) : count(files, 'file');
  if (!files) return h('p', { class: 'strong' }, 'Nothing was stored.');
  const text = uploadsRun() ? ['Storing ', what, `: ${size(sent)} of ${size(total)}`, remainingSeconds && `, ${duration(remainingSeconds)} left`]
    : [what, ` stored, ${size(total)}`];
  return [h('p', { class: 'cut' }, text), h('progress', { max: total || 1, value: total ? sent : 1, 'aria-label': 'Uploads' })];
}

const problem = (text, ...buttons) => h('li', { class: 'row actions' }, h('p', { class: 'grow' }, text),
  h('div', {}, buttons.filter(Boolean).map(([label, act]) => button(label, act, { class: 'plain' }))));

function conflictItem() {
  const [first] = conflicting;
  const forAll = (decision) => () => {
    onConflict = decision;
    if (decision === 'replace') retry(conflicting, conflicting, true);
    else skip(conflicting, conflicting);
  };
  const several = conflicting.size > 1 || uploadsRun();
  // The buttons act on the upload that is first when they are pressed.
  const next = () => [...conflicting].slice(0, 1);
  return problem([named(first.below), conflicting.size > 1 ? ` and ${count(conflicting.size - 1, 'other file')} exist already.` : ' exists already.'],
    ['Replace', () => retry(conflicting, next(), true)], ['Skip', () => skip(conflicting, next())],
    several && ['Replace all', forAll('replace')], several && ['Skip all', forAll('skip')]);
}

function failureItems() {
  const temporary = () => [...failed].filter(({ error }) => error.temporary);
  const shown = [...failed].slice(0, failuresShown);
  return [shown.map(({ below, error }) => h('li', {}, h('p', { class: 'error' }, named(below), `: ${sentence(error.message)}`))),
    problem(failed.size > shown.length && `${number(failed.size - shown.length)} more failed.`,
      temporary().length > 0 && ['Resume', () => retry(failed, temporary())], ['Skip', () => skip(failed, failed)])];
}

function close() {
  skip(conflicting, conflicting);
  skip(failed, failed);
  if (stored.size) {
    const [{ below, into, path }] = stored;
    const tops = [...new Set([...stored].map((upload) => upload.below.split('/')[0]))].slice(0, 20);
    record(['Stored ', stored.size === 1 ? named(path) : count(stored.size, 'file'), '.'],
      stored.size === 1 && !below.includes('/') ? commandLine('put', below, path) : commandLine('put', '-r', ...tops, join(into, '')));
  }
  stored.clear();
  onConflict = null;
  samples = [];
  tray.hidden = true;
}

function draw() {
  const open = uploadsRun() || conflicting.size + failed.size > 0;
  if (!uploadsRun()) onConflict = null;  // the decision holds for these uploads only
  finishedAt = open ? null : finishedAt ?? Date.now();
  tray.hidden = !open && !stored.size;
  fill(meter, uploadMeter());
  update(control, uploadsRun() ? button('Stop', () => stopUploads(), { class: 'plain' }) : button('Close', close, { class: 'plain' }));
  update(problems, conflicting.size > 0 && conflictItem(), failed.size > 0 && failureItems());
}

setInterval(() => {
  if (uploadsRun()) {
    const { total, sent } = totals();
    remainingSeconds = secondsLeft(samples, total - sent);
    draw();
  } else if (!tray.hidden && finishedAt && Date.now() - finishedAt > lingerMs) {
    close();
  }
}, drawMs);

// `files`: [{file, below}], where `below` is the path below the folder `into`; likewise `folders`.
async function enqueue(into, files, folders = []) {
  const needed = new Set([...folders, ...files.filter(({ below }) => below.includes('/')).map(({ below }) => parent(below))]);
  try {
    for (const folder of needed) await post('/directories', { path: join(into, folder), parents: true });
  } catch (error) {
    complain(error);
    return;
  }
  if (needed.size) emit('stored', into);
  onConflict = null;
  for (const { file, below } of files) queued.add({ file, below, into, path: join(into, below) });
  startQueued();
}

// A browser gives the entries of a dropped folder in batches.
async function walk(entry, above, found) {
  const below = above + entry.name;
  if (entry.isFile) {
    found.files.push({ file: await new Promise((resolve, reject) => { entry.file(resolve, reject); }), below });
    return;
  }
  found.folders.push(below);
  const reader = entry.createReader();
  for (;;) {
    const batch = await new Promise((resolve, reject) => { reader.readEntries(resolve, reject); });
    if (!batch.length) return;
    for (const child of batch) await walk(child, `${below}/`, found);
  }
}

export async function uploadDropped({ items }, into) {
  const found = { files: [], folders: [] };
  try {
    for (const entry of [...items].map((item) => item.webkitGetAsEntry()).filter(Boolean)) await walk(entry, '', found);
  } catch {
    return complain(new Error('the browser cannot read the dropped files'));
  }
  return enqueue(into, found.files, found.folders);
}

export function chooseUpload(into, folder = false) {
  const input = h('input', { type: 'file', multiple: true, webkitdirectory: folder });
  input.addEventListener('change', () => enqueue(into, [...input.files].map((file) => ({ file, below: file.webkitRelativePath || file.name }))));
  input.click();
}

// Multipart uploads that were begun in this browser, and that the tray does not have.
export function interrupted() {
  const known = new Set([...queued, ...running, ...conflicting, ...failed].map(({ path }) => path));
  return unfinished().filter(({ path }) => !known.has(path));
}

// A page cannot open a file by itself, so the user has to choose the file again.
export function resume(begun) {
  const input = h('input', { type: 'file' });
  input.addEventListener('change', () => {
    const [file] = input.files;
    if (isSameFile(begun, file)) enqueue(parent(begun.path), [{ file, below: last(begun.path) }]);
    else complain(new Error(`this is another file, or it has changed; choose ${last(begun.path)} as it was, or discard the upload`));
  });
  input.click();
}

addEventListener('beforeunload', (event) => { if (uploadsRun()) event.preventDefault(); });
