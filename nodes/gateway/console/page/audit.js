// The audit log: the latest changes that went through this gateway.

import { get } from './api.js';
import { button, fill, h, icon, named, quiet, update } from './dom.js';
import { following } from './status.js';
import { exactDate, sentence } from './words.js';

const pageSize = 50;

const recordItem = ({ time, user, from, action, path, detail, outcome, request }) => h('li', {}, exactDate(time),
  h('span', { class: 'cut', title: `From ${from}, request ${request}` }, named(user || 'anonymous')),
  h('p', {}, h('span', { class: 'strong' }, action), ' ', named(path), ' ', !['{}', JSON.stringify({ path })].includes(detail) && h('bdi', { class: 'quiet small' }, detail)),
  h('span', { class: 'is' }, icon(outcome === 'ok' ? 'fine' : 'now'), outcome));

export function auditLog(signal) {
  const search = h('input', { type: 'search', placeholder: 'Find a user, action or path', 'aria-label': 'Find in the audit log' });
  const list = h('div', { class: 'stack' });
  let records = [];
  let latestRequest = 0;
  const read = async (before) => {
    const request = ++latestRequest;
    try {
      const page = await get('/audit', { find: search.value, before, limit: pageSize }, signal);
      if (request !== latestRequest) return;
      records = before ? records.concat(page.records) : page.records;
      update(list, records.length ? h('ul', { class: 'audit' }, records.map(recordItem)) : h('p', {}, 'No change was found.'),
        page.more && button('Show older changes', () => read(records.at(-1).number)));
    } catch (error) {
      if (request === latestRequest) fill(list, h('p', { class: 'error' }, sentence(error.message)));
    }
  };
  search.addEventListener('input', () => read());
  following(async () => { if (records.length <= pageSize) await read(); }, signal);  // not while older changes are read
  return h('section', { 'aria-label': 'Audit log' }, h('h2', {}, 'Audit log'),
    quiet('The latest changes through this gateway since it started, refused ones included. The file of --audit-log has them all.'), search, list);
}
