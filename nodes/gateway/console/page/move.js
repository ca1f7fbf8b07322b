// Renaming and moving, by the rules of `dogfs mv`: a target that is a folder takes the entries in, and
// a file at the target is replaced. The dialog names such files, and needs consent to replace them.

import { get, post, unlessStatus } from './api.js';
import { commandLine, quoted } from './commands.js';
import { ask, checkbox, field } from './dialogs.js';
import { fill, h, named } from './dom.js';
import { subject } from './file_actions.js';
import { Listing } from './listing.js';
import { complain, notice } from './notices.js';
import { join, last, parent } from './paths.js';
import { isEncrypted } from './storage.js';
import { count } from './words.js';

const entryAt = (path) => get('/stat', { path }).catch(unlessStatus(404)).catch(unlessStatus(403));

// [{from, to, replace}]
async function planMoves(sources, target) {
  const into = target.endsWith('/') || (target !== sources[0] && (await entryAt(target))?.type === 'directory');
  const moves = sources.map((from) => ({ from, to: into ? join(target, last(from)) : target })).filter(({ from, to }) => from !== to);
  if (moves.length === 1) return [{ ...moves[0], replace: (await entryAt(moves[0].to))?.type === 'file' }];
  const there = moves.length && await new Listing(parent(moves[0].to)).read().catch(unlessStatus(403));
  return moves.map((move) => ({ ...move, replace: Boolean(there?.byKey.has(`file ${last(move.to)}`)) }));
}

// Marks the moves of plain files into an encrypted folder, which the gateway encrypts on their way.
async function markEncrypting(moves, plain) {
  if (!moves.some(({ from }) => plain.includes(from))) return moves;
  const [here, there] = await Promise.all([moves[0].from, moves[0].to].map((path) => entryAt(parent(path))));
  const enters = there && isEncrypted(there) && there.encryption_from !== here?.encryption_from;
  return moves.map((move) => ({ ...move, encrypts: enters && plain.includes(move.from) }));
}

// `dogfs mv` moves no bytes, and so refuses to encrypt.
function moveLine({ from, to, encrypts }) {
  if (!encrypts) return commandLine('mv', from, to);
  const copy = 'dogfs-move.tmp';
  return [commandLine('get', from, copy), commandLine('put', copy, to), commandLine('rm', '--forever', from), `rm ${quoted(copy)}`].join(' &&\n');
}

function planWords(moves, target) {
  const replaced = moves.filter(({ replace }) => replace).map(({ to }) => to);
  if (!replaced.length) return moves.length === 1 && moves[0].to !== target && h('p', {}, 'It becomes ', named(moves[0].to), '.');
  return [h('p', { class: 'error' }, replaced.length === 1 ? [named(replaced[0]), ' exists.'] : `${count(replaced.length, 'file')} of these names exist there.`,
    ' A replaced file does not go to the trash; only a bucket with versioning keeps it.'),
  checkbox(replaced.length === 1 ? 'Replace it' : 'Replace them', { name: 'replace', required: true })];
}

async function undo(files, moves) {
  try {
    const warnings = [];
    for (const { from, to } of moves) warnings.push((await post('/move', { from: to, to: from })).warning);
    if (warnings.some(Boolean)) notice('The move is undone.', { warnings });
  } catch (error) {
    complain(error);
  }
  await files.read();
}

// `targetOf` turns the typed text into the last argument of `dogfs mv`.
function askForTarget(files, entries, { title, verb, input, targetOf }) {
  const sources = entries.map((entry) => files.pathOf(entry));
  let intoFolder = false;  // without a slash behind it, `dogfs mv` would replace an empty folder
  const plain = entries.filter((entry) => entry.type === 'file' && entry.bytes && !isEncrypted(entry)).map((entry) => files.pathOf(entry));
  let encrypting = null;  // all moves, if some encrypt
  const line = ({ to }) => encrypting?.map(moveLine).join('\n') ?? `dogfs mv ${[...sources, intoFolder ? join(targetOf(to), '') : targetOf(to)].map(quoted).join(' ')}`;
  const outcome = h('div', { class: 'outcome', 'aria-live': 'polite' });
  const typed = input.querySelector('input');
  const finished = [];
  let warned = new Set();
  const remaining = () => sources.slice(finished.length);
  const plan = async (to) => markEncrypting(await planMoves(remaining(), targetOf(to)), plain);
  const showPlan = (moves, to) => {
    warned = new Set(moves.filter(({ replace }) => replace).map((move) => move.to));
    intoFolder = moves.some((move) => move.to !== targetOf(to));
    encrypting = moves.some(({ encrypts }) => encrypts) ? moves : null;
    fill(outcome, planWords(moves, targetOf(to)), encrypting && h('p', {}, 'That folder is encrypted, so plain files are encrypted as they move. Their older versions stay plain.'));
    typed.form.dispatchEvent(new Event('input'));
  };
  let timer;
  typed.addEventListener('input', () => {
    const to = typed.value;
    showPlan([], to);
    clearTimeout(timer);
    timer = setTimeout(() => plan(to).then((moves) => { if (typed.value === to) showPlan(moves, to); }, () => {}), 150);
  });
  const act = async ({ to, replace }) => {
    clearTimeout(timer);
    const moves = await plan(to);
    if (!moves.length) throw new Error('nothing would change; give another name or folder');
    const agreed = moves.every((move) => !move.replace || (replace && warned.has(move.to)));
    showPlan(moves, to);
    if (!agreed) throw new Error('nothing was moved; give another target, or agree to replace');
    try {
      for (const move of moves) {
        const { path, warning } = await post('/move', { from: move.from, to: move.to, replace: move.replace });
        finished.push({ ...move, to: path, warning });
      }
    } finally {
      await (finished.length === 1 && parent(finished[0].to) === files.path ? files.reveal(last(finished[0].to)) : files.read());
    }
    notice([subject(sources), sources.length === 1 ? [' now ', named(finished[0].to)] : [' now in ', named(parent(finished[0].to))], '.'],
      { line: line({ to }), warnings: finished.map(({ warning }) => warning), action: !finished.some((move) => move.replace) && 'Undo', act: () => undo(files, finished) });
  };
  ask({ title, verb, fields: [input, outcome], line, act });
  return typed;
}

export function renameEntry(files, entry) {
  const typed = askForTarget(files, [entry], {
    title: ['Rename ', named(entry.name)], verb: 'Rename', input: field('New name', 'to', { required: true, value: entry.name, dir: 'auto' }),
    targetOf: (name) => (name.startsWith('/') ? name : join(files.path, name)),
  });
  const dot = entry.type === 'file' ? entry.name.lastIndexOf('.') : -1;
  typed.setSelectionRange(0, dot > 0 ? dot : entry.name.length);
}

export function moveEntries(files, entries) {
  const single = entries.length === 1;
  const folders = h('datalist', { id: 'folders' });
  const input = field(single ? 'To this folder or path' : 'To this folder', 'to', { required: true, value: join(files.path, ''), list: 'folders' });
  input.append(folders);
  const typed = askForTarget(files, entries, {
    title: ['Move ', single ? named(entries[0].name) : count(entries.length, 'entry', 'entries')], verb: 'Move', input,
    targetOf: (text) => (text.startsWith('/') ? '' : join(files.path, '')) + (single ? text : join(text, '')),
  });
  let suggested;
  const suggest = () => {
    const path = parent(typed.value);
    if (path === suggested) return;
    suggested = path;
    get('/list', { path }).then((page) => fill(folders, page.entries.filter(({ type, name }) => type === 'directory' && !/^[.%]/.test(name))
      .map(({ name }) => h('option', { value: `${join(path, name)}/` }))), () => {});
  };
  typed.addEventListener('input', suggest);
  typed.setSelectionRange(typed.value.length, typed.value.length);
  suggest();
}
