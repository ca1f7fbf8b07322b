// Dialogs and their fields.

import { command } from './commands.js';
import { button, fill, h } from './dom.js';
import { sentence } from './words.js';

let dialogsMade = 0;

// Shows a form, and calls `act` with its values. If that fails the dialog stays, with the reason and
// the typed text. `line` gives the command line for the values. A dialog that `stays` shows its result.
export function ask({ title, fields = [], verb, act, line, danger = false, cancel = true, stays = false }) {
  const id = `dialog-${++dialogsMade}`;
  const error = h('p', { class: 'error', role: 'alert' });
  const shownLine = h('div');
  const send = h('button', { type: 'submit', class: danger ? 'danger' : 'first' }, verb);
  const form = h('form', { method: 'dialog' }, h('h2', { id }, title), fields, error, line && shownLine,
    h('div', { class: 'row end' }, cancel && button(stays ? 'Close' : 'Cancel', () => dialog.close()), send));
  const dialog = h('dialog', { 'aria-labelledby': id }, form);
  const values = () => Object.fromEntries(new FormData(form));
  const showLine = () => { if (line) fill(shownLine, command(line(values()))); };
  form.addEventListener('input', showLine);
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (send.ariaDisabled) return;
    send.ariaDisabled = 'true';  // a disabled button would lose the focus
    error.textContent = '';
    try {
      await act(values());
      if (!stays) dialog.close();
    } catch (refused) {
      error.textContent = sentence(refused.message);
    }
    send.ariaDisabled = null;
  });
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  showLine();
  dialog.showModal();
  // Without a field, Enter must not confirm an action that destroys.
  if (!form.querySelector('input, select, textarea')) (danger ? send.previousSibling : send).focus();
  return dialog;
}

// For an action that destroys: `word` has to be typed first.
export function askToType({ word, label = 'Type the name to confirm', fields = [], line, act, ...rest }) {
  return ask({
    ...rest, danger: true, line: () => line, fields: [fields, field(label, 'typed', { required: true, dir: 'auto' })],
    act: ({ typed }) => {
      if (typed !== word) throw new Error(`type “${word}” to confirm`);
      return act();
    },
  });
}

export const inform = (title, fields, verb = 'Done') => ask({ title, fields, verb, act: () => {}, cancel: false });

export const field = (label, name, properties = {}) =>
  h('label', {}, h('span', {}, label), h('input', { name, autocomplete: 'off', spellcheck: 'false', ...properties }));

// `options`: [value, text] for each.
export const choice = (label, name, options, chosen) => h('label', {}, h('span', {}, label),
  h('select', { name }, options.map(([value, text]) => h('option', { value, selected: value === chosen }, text))));

export const checkbox = (label, properties) =>
  h('label', { class: 'check' }, h('input', { type: 'checkbox', ...properties }), h('span', {}, label));

export const policyEditor = (value, readonly = false) => h('label', {}, h('span', {}, 'Policy, as JSON'),
  h('textarea', { name: 'text', rows: '12', required: true, spellcheck: 'false', readonly, value }));
