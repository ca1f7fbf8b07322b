// What the places share: elements, icons, words for numbers, calls to /api/v1, dialogs, notices, and
// the state of the cluster, asked for again and again while somebody looks.

// --- Elements ---

// h('a', {href: '/', class: 'quiet', onclick: f}, 'text', element, null). Text is always text.
export function h(name, properties, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(properties || {})) {
    if (value === undefined || value === null || value === false) continue;
    if (key.startsWith('on')) element.addEventListener(key.slice(2), value);
    else if (key === 'value' || key === 'disabled') element[key] = value;
    else element.setAttribute(key, value === true ? '' : value);
  }
  element.append(...children.flat(9).filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

const icons = {
  directory: 'M1.5 4.5v8h13v-7h-6l-1.5-2h-4.5a1 1 0 0 0-1 1z',
  file: 'M3.5 1.5h6l3 3v10h-9zM9.5 1.5v3h3',
  up: 'M8 13V3M4 7l4-4 4 4',
  add: 'M8 3v10M3 8h10',
  download: 'M8 2v9M4 7l4 4 4-4M2.5 14h11',
  rename: 'M2.5 13.5l1-3.5 7.5-7.5 2.5 2.5-7.5 7.5z',
  share: 'M6.5 9.5l3-3M7 4.5l1.5-1.5a3 3 0 0 1 4.5 4.5l-1.5 1.5M9 11.5l-1.5 1.5a3 3 0 0 1-4.5-4.5l1.5-1.5',
  remove: 'M3 4.5h10M6 4.5v-2h4v2M4.5 4.5l.5 9h6l.5-9',
  back: 'M6 3L2.5 6.5 6 10M2.5 6.5h7a4 4 0 0 1 0 7h-3',
  close: 'M4 4l8 8M12 4l-8 8',
  copy: 'M5.5 5.5h8v8h-8zM10.5 5.5v-3h-8v8h3',
  fine: 'M3.5 8.5l3 3 6-7',
  soon: 'M8 2.5l6 11H2zM8 7v3M8 11.7v.3',
  now: 'M5 1.5h6L14.5 5v6L11 14.5H5L1.5 11V5zM8 4.5v4.5M8 11v.3',
};
export function svg(name, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}
export const icon = (name) =>
  svg('svg', { viewBox: '0 0 16 16', class: `icon ${name}`, 'aria-hidden': 'true' }, svg('path', { d: icons[name] }));

// What is drawn anew does not take the focus away from an element with a data-name.
export function keepFocus(draw) {
  const name = document.activeElement?.dataset?.name;
  draw();
  if (name) document.querySelector(`[data-name="${CSS.escape(name)}"]`)?.focus({ preventScroll: true });
}

export function button(text, onclick, properties = {}) {
  const { icon: drawn, ...rest } = properties;
  return h('button', { type: 'button', onclick, ...rest }, drawn ? icon(drawn) : null,
    h('span', {}, text));
}

// --- Words for numbers ---

export function size(bytes) {
  const units = ['bytes', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'];
  let unit = 0;
  let value = bytes;
  for (; value >= 999.5 && unit + 1 < units.length; ++unit) value /= 1000;
  if (unit === 0) return `${bytes} ${bytes === 1 ? 'byte' : 'bytes'}`;
  return `${value.toFixed(value < 9.95 ? 1 : 0)} ${units[unit]}`;
}
export const number = (value) => value.toLocaleString('en');
export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;
export function duration(seconds) {
  if (seconds < 90) return count(Math.max(1, Math.round(seconds)), 'second');
  if (seconds < 5400) return count(Math.round(seconds / 60), 'minute');
  if (seconds < 129600) return count(Math.round(seconds / 3600), 'hour');
  return count(Math.round(seconds / 86400), 'day');
}
const dates = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });
export const date = (text) => h('time', { datetime: text, title: text }, dates.format(new Date(text)));
export const clock = (time) => time.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' });

// --- Paths and addresses ---

export const join = (directory, name) => (directory === '/' ? '' : directory) + '/' + name;
export const parent = (path) => path.slice(0, path.lastIndexOf('/')) || '/';
export const last = (path) => path.slice(path.lastIndexOf('/') + 1);
export const encoded = (path) => path.split('/').map(encodeURIComponent).join('/');
export const fileAddress = (path) => '/api/v1/files' + encoded(path);
export const placeOf = (path) => '#/files' + (path === '/' ? '' : encoded(path));

// --- Command lines ---

export function quoted(word) {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  return `'${word.replaceAll("'", `'\\''`)}'`;
}
export const commandLine = (...words) => ['dogfs', ...words.map(quoted)].join(' ');
export const s3Line = (...words) => ['aws', ...words, '--endpoint-url', location.origin].map(quoted).join(' ');
export const s3Object = (path) => ['--bucket', path.split('/')[1], '--key', path.split('/').slice(2).join('/')];

// A command that does the same as what stands beside it, ready to copy.
export function command(text) {
  const said = h('span', {}, 'Copy');
  const copy = h('button', { type: 'button', class: 'plain', 'aria-label': `Copy: ${text}` }, said);
  copy.addEventListener('click', async () => {
    try {
      await navigator.clipboard.writeText(text);
      said.textContent = 'Copied';
    } catch {  // not allowed without TLS: the text is selected, and Ctrl+C copies it
      getSelection().selectAllChildren(copy.previousSibling);
      said.textContent = 'Selected';
    }
    setTimeout(() => { said.textContent = 'Copy'; }, 2000);
  });
  const pieces = text.split(/(--[a-z-]{1,24})/).map((piece, i) => (i % 2 ? h('span', { class: 'option' }, piece) : piece));
  return h('div', { class: 'command' }, h('code', { dir: 'ltr' }, pieces), copy);
}

// --- Calls ---

export class Refused extends Error {
  constructor(status, error) {
    super(error.message);
    this.status = status;
    this.code = error.code;
  }
}
export const refusal = (status, text) => {
  try {
    return new Refused(status, JSON.parse(text).error);
  } catch {
    return new Refused(status, { code: 'io', message: `the gateway answered with status ${status}` });
  }
};

export const who = { name: '', admin: false };  // is logged in
export const events = new EventTarget();
export const tell = (name, detail) => events.dispatchEvent(new CustomEvent(name, { detail }));

export async function call(method, path, { query, body, signal } = {}) {
  const address = new URL(`/api/v1${path}`, location.origin);
  for (const [key, value] of Object.entries(query || {}))
    if (value !== undefined) address.searchParams.set(key, value);
  let response;
  try {
    response = await fetch(address, {
      method, signal,
      headers: { 'X-Dogfs-Console': '1', ...(body ? { 'Content-Type': 'application/json' } : {}) },
      body: body && JSON.stringify(body),
    });
  } catch (error) {
    if (error.name === 'AbortError') throw error;
    throw new Refused(0, { code: 'unavailable', message: 'the gateway does not answer' });
  }
  if (response.ok) return response.json();
  const refused = refusal(response.status, await response.text());
  if (refused.status === 401 && path !== '/session') tell('logged-out');
  throw refused;
}
export const get = (path, query, signal) => call('GET', path, { query, signal });
export const post = (path, body) => call('POST', path, { body });

// --- Notices: what was done, with its command and the way back; what was refused, with the reason ---

const notices = h('div', { class: 'notices', role: 'status', 'aria-live': 'polite' });
document.body.append(notices);
export const done = [];  // in this page, the newest first

export function notice(text, { bad = false, line, action, act } = {}) {
  const box = h('div', { class: bad ? 'notice bad' : 'notice' });
  const close = () => box.remove();
  box.append(
    h('div', { class: 'row' }, icon(bad ? 'now' : 'fine'), h('p', { dir: 'auto' }, text),
      action && button(action, () => { close(); act(); }, { class: 'plain strong' }),
      h('button', { type: 'button', class: 'plain', 'aria-label': 'Close', onclick: close }, icon('close'))),
    line ? command(line) : '');
  notices.append(box);
  while (notices.children.length > 2) notices.firstChild.remove();
  if (!bad) setTimeout(close, 12000);
  if (!bad) done.unshift({ text, line, at: new Date() });
}
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? '' : '.');
export const complain = (error) => {
  if (error.name !== 'AbortError' && error.status !== 401) notice(sentence(error.message), { bad: true });
};

// --- Dialogs ---

// Shows a form. `act` is called when it is sent; the dialog stays, with what was typed, if that
// fails. `line` gives the command line of what would be done now.
export function ask({ title, fields = [], verb, act, line, danger = false, cancel = true }) {
  const error = h('p', { class: 'error', role: 'alert' });
  const shown = h('div');
  const send = h('button', { type: 'submit', class: danger ? 'danger' : 'first' }, verb);
  const form = h('form', { method: 'dialog' }, h('h2', { id: 'asked' }, title), fields, error, shown,
    h('div', { class: 'row end' }, cancel ? button('Cancel', () => dialog.close()) : null, send));
  const dialog = h('dialog', { 'aria-labelledby': 'asked' }, form);
  const values = () => Object.fromEntries(new FormData(form));
  const refresh = () => { if (line) shown.replaceChildren(command(line(values()))); };
  form.addEventListener('input', refresh);
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    send.disabled = true;
    error.textContent = '';
    try {
      await act(values());
      dialog.close();
    } catch (refused) {
      error.textContent = sentence(refused.message);
    }
    send.disabled = false;
  });
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  refresh();
  dialog.showModal();
  return dialog;
}
export const field = (label, name, properties = {}) =>
  h('label', {}, h('span', {}, label), h('input', { name, autocomplete: 'off', spellcheck: 'false', ...properties }));

// What is waited for is said after a third of a second, not before.
export async function waiting(place, text, work) {
  const timer = setTimeout(() => place.replaceChildren(h('p', { class: 'quiet' }, text)), 350);
  try {
    return await work;
  } finally {
    clearTimeout(timer);
  }
}

// --- The state of the cluster ---

export const cluster = { status: null, at: null, failed: null, left: null, mostToRepair: 0 };
const samples = [];

// Seconds until what is counted down has come to nothing, as it went in the last minute.
export function timeLeft(seen) {
  if (seen.length < 2) return null;
  const [first, latest] = [seen[0], seen[seen.length - 1]];
  const rate = (first.value - latest.value) / (latest.at - first.at) * 1000;
  return rate > 0 ? latest.value / rate : null;
}
export function sample(seen, value) {
  const at = Date.now();
  if (seen.length && value > seen[seen.length - 1].value) seen.length = 0;
  seen.push({ at, value });
  while (seen.length > 2 && at - seen[0].at > 60000) seen.shift();
  return timeLeft(seen);
}

export async function look() {
  try {
    cluster.status = await get('/status');
    cluster.at = new Date();
    cluster.failed = null;
    const lacking = cluster.status.blocks_to_repair;
    cluster.left = sample(samples, lacking || 0);
    cluster.mostToRepair = lacking === 0 ? 0 : Math.max(cluster.mostToRepair, lacking);
  } catch (error) {
    if (error.status === 401) return;
    cluster.failed = cluster.failed || { since: new Date(), message: error.message };
  }
  tell('cluster');
}

// The one sentence: is the data safe?
export function safety() {
  const { status, failed, left, at } = cluster;
  if (failed) {
    const from = at ? ` What is shown is from ${clock(at)}.` : '';
    return ['now', `No answer since ${clock(failed.since)}: ${failed.message}.${from}`];
  }
  if (!status) return ['', 'Asking the cluster…'];
  const blocks = (value) => count(value, 'block');
  const ends = left ? `; repair ends in about ${duration(left)}` : '';
  if (status.blocks_lost) return ['now', `${blocks(status.blocks_lost)} cannot be read any more: too few shards are left.`];
  if (status.blocks_unreadable) return ['now', `${blocks(status.blocks_unreadable)} cannot be read until servers are back.`];
  if (status.blocks_at_risk) return ['now', `${blocks(status.blocks_at_risk)} can lose no more servers${ends}.`];
  if (status.blocks_to_repair) return ['soon', `All data can be read; ${blocks(status.blocks_to_repair)} ${status.blocks_to_repair === 1 ? 'lacks' : 'lack'} shards${ends}.`];
  if (status.blocks_to_repair === null) return ['soon', 'The leader is looking at all blocks; wait some seconds.'];
  const errors = status.findings.filter((finding) => finding.severity === 'error').length;
  const more = status.findings.length;
  const found = more ? ` ${count(more, 'other thing')} ${more === 1 ? 'needs' : 'need'} a look.` : '';
  return [errors ? 'now' : more ? 'soon' : 'fine', `All data is at full redundancy.${found}`];
}
