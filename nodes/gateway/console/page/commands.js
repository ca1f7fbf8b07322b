// The command lines that do the same as the console's buttons.

import { h } from './dom.js';

export function quoted(word) {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  return `'${word.replaceAll("'", `'\\''`)}'`;
}
export const commandLine = (...words) => ['dogfs', ...words.map(quoted)].join(' ');
export const s3Line = (...words) => ['aws', ...words, '--endpoint-url', location.origin].map(quoted).join(' ');
export const s3Object = (path) => ['--bucket', path.split('/')[1], '--key', path.split('/').slice(2).join('/')];

async function copy(text, code, label) {
  try {
    await navigator.clipboard.writeText(text);
    label.textContent = 'Copied';
  } catch {  // the clipboard needs TLS; Ctrl+C copies the selected text
    getSelection().selectAllChildren(code);
    label.textContent = 'Selected';
  }
  setTimeout(() => { label.textContent = 'Copy'; }, 2000);
}

export function command(text) {
  const pieces = text.split(/(--[a-z-]{1,24})/).map((piece, i) => (i % 2 ? h('span', { class: 'option' }, piece) : piece));
  const code = h('code', { dir: 'ltr' }, pieces);
  const label = h('span', {}, 'Copy');
  const long = text.length > 120 || text.split('\n').length > 3;  // it may scroll
  if (long) code.tabIndex = 0;
  return h('div', { class: 'command' }, code,
    h('button', { type: 'button', class: 'plain', 'aria-label': `Copy: ${text.slice(0, 200)}`, onclick: () => copy(text, code, label) }, label));
}
