// The quota of a folder, and its use.

import { put } from './api.js';
import { commandLine } from './commands.js';
import { ask, field } from './dialogs.js';
import { button, h, named } from './dom.js';
import { notice } from './notices.js';
import { last } from './paths.js';
import { count, number, size } from './words.js';

// As on the command line, GB means GiB. Null: no limit. NaN: not an amount.
function amount(text) {
  if (!text.trim()) return null;
  const [, figure, prefix = ''] = /^(\d+(?:\.\d+)?)\s*(?:([kmgtp])i?)?b?$/.exec(text.trim().toLowerCase()) ?? [];
  return Math.round(figure * 1024 ** ' kmgtp'.indexOf(prefix));
}

function change({ path, quota }, changed) {
  const word = (text) => (Number.isNaN(amount(text)) ? 'AMOUNT' : String(amount(text) ?? 'none'));
  const line = ({ bytes, entries }) => commandLine('quota', path, '--bytes', word(bytes), '--entries', word(entries));
  const exact = quota.bytes && amount(size(quota.bytes)) === quota.bytes ? size(quota.bytes) : quota.bytes;
  ask({
    title: ['Quota of ', named(last(path))], verb: 'Set', line,
    fields: [h('p', {}, 'Writes beyond the quota are refused. Stored files stay.'),
      field('Size, as in 10 GiB', 'bytes', { value: exact, placeholder: 'no limit' }),
      field('Files and folders', 'entries', { value: quota.entries, type: 'number', min: '0', placeholder: 'no limit' })],
    act: async (typed) => {
      const wrong = Object.values(typed).find((text) => Number.isNaN(amount(text)));
      if (wrong) throw new Error(`“${wrong}” is not an amount; write it as in 500 MiB or 2 TiB`);
      await put('/quota', { path, bytes: amount(typed.bytes), entries: amount(typed.entries) });
      notice(['The quota of ', named(path), ' is set.'], { line: line(typed) });
      await changed();
    },
  });
}

const use = (value, max, text) => h('div', {}, h('p', {}, text), h('progress', { max, value, 'aria-label': text }));

export function quotaSection(folder, rights, changed) {
  const { below, quota: { bytes, entries } } = folder;
  return h('section', {}, h('h3', {}, 'Quota'),
    bytes === null && entries === null && h('p', {}, 'This folder has no quota.'),
    bytes !== null && use(below.bytes, bytes, `${size(below.bytes)} of ${size(bytes)}`),
    entries !== null && use(below.entries, entries, `${number(below.entries)} of ${count(entries, 'entry', 'entries')}`),
    rights.set_quota && button('Set a quota…', () => change(folder, changed)));
}
