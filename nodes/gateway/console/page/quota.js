// Quotas: what a directory may hold, and how much of that it does.

import { ask, button, call, commandLine, count, field, h, last, notice, number, size, who } from './common.js';

const units = { '': 1, b: 1, kb: 1e3, mb: 1e6, gb: 1e9, tb: 1e12, pb: 1e15, kib: 2 ** 10, mib: 2 ** 20, gib: 2 ** 30, tib: 2 ** 40, pib: 2 ** 50 };

// Null: no limit. NaN: not an amount.
function amount(text) {
  if (!text.trim()) return null;
  const [, figure, unit] = /^(\d+(?:\.\d+)?)\s*([a-z]*)$/.exec(text.trim().toLowerCase()) || [];
  return Math.round(figure * units[unit]);
}

function change({ path, quota }, after) {
  const word = (text) => (Number.isNaN(amount(text)) ? 'AMOUNT' : String(amount(text) ?? 'none'));
  const line = ({ bytes, entries }) => commandLine('quota', path, '--bytes', word(bytes), '--entries', word(entries));
  const exact = quota.bytes && amount(size(quota.bytes)) === quota.bytes ? size(quota.bytes) : quota.bytes;
  ask({
    title: `Quota of ${last(path)}`, verb: 'Set', line,
    fields: [h('p', {}, 'Writes beyond it are refused. What is there stays.'),
      field('Size, as in 10 GB', 'bytes', { value: exact, placeholder: 'no limit' }),
      field('Files and directories', 'entries', { value: quota.entries, type: 'number', min: '0', placeholder: 'no limit' })],
    act: async (typed) => {
      const wrong = Object.values(typed).find((text) => Number.isNaN(amount(text)));
      if (wrong) throw new Error(`“${wrong}” is not an amount; write it as in 500 MB or 2 TiB`);
      await call('PUT', '/quota', { body: { path, bytes: amount(typed.bytes), entries: amount(typed.entries) } });
      notice(`The quota of ${path} is set`, { line: line(typed) });
      await after();
    },
  });
}

const use = (value, max, text) => h('div', {}, h('p', {}, text), h('progress', { max, value, 'aria-label': text }));

export function quotaSection(directory, after) {
  const { below, quota: { bytes, entries } } = directory;
  return h('section', {}, h('h3', {}, 'Quota'),
    bytes === null && entries === null && h('p', {}, 'No limit of its own.'),
    bytes !== null && use(below.bytes, bytes, `${size(below.bytes)} of ${size(bytes)}`),
    entries !== null && use(below.entries, entries, `${number(below.entries)} of ${count(entries, 'entry', 'entries')}`),
    who.admin && button('Set a quota…', () => change(directory, after)));
}
