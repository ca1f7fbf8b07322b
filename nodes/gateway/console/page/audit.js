// The audit log: the latest changes that went through this gateway.

import { get } from './api.js';
import { button, fill, h, icon, named, quiet, update } from './dom.js';
import { following } from './status.js';
import { exactDate, sentence } from './words.js';

const pageSize = 50;

const outcomes = new Map(Object.entries({
  ok: 'done', invalid: 'refused: invalid input', denied: 'refused: not allowed', AccessDenied: 'refused: not allowed', not_found: 'refused: not found',
  exists: 'refused: exists already', precondition: 'refused: not possible now', unsupported: 'refused: not supported', too_large: 'refused: too large',
  no_space: 'failed: no space', unavailable: 'failed: no answer', deadline: 'failed: took too long', unknown: 'outcome unknown',
}));
const spaced = (code) => code.replace(/([a-z])([A-Z])/g, '$1 $2').replaceAll('_', ' ').toLowerCase();
const valueWords = (value) => (typeof value === 'boolean' ? (value ? 'yes' : 'no')
  : [value].flat().map((part) => (typeof part === 'string' ? part : JSON.stringify(part))).join(', ') || 'none');

// The detail of a REST request is a part of its JSON body; other details are plain text.
function bodyOf(detail) {
  try {
    return detail.startsWith('{') ? JSON.parse(detail) : null;
  } catch {  // cut at its limit
    return null;
  }
}

function recordItem({ time, user, from, action, title = action, path, detail, outcome, request }) {
  const body = bodyOf(detail);
  const members = Object.entries(body ?? {}).filter(([key, value]) => key !== 'plan' && value !== null);
  const main = !action.endsWith('*') && members.find(([key]) => ['path', 'from', 'name', 'user', 'server', 'group'].includes(key));
  const isName = /^rest:\w+ (?!files|append).*\*$/.test(action);
  const subject = main ? valueWords(main[1]) : isName ? path.slice(1) : path;
  const rest = body ? members.filter((member) => member !== main).map(([key, value]) => `${key === 'groups' ? 'user groups' : spaced(key)}: ${valueWords(value)}`).join('; ')
    : detail.replace(/^(GET|HEAD|PUT|POST|DELETE)$/, '');
  const planned = body?.plan === true && action !== 'rest:session' && !action.includes('sso');
  const words = action === 'rest:session' && outcome === 'ok' ? (body ? 'Log in' : 'Log out') : planned ? `Plan: ${title.toLowerCase()}` : title;
  return h('li', {}, exactDate(time),
    h('span', { class: 'cut', title: `From ${from}, request ${request}` }, named(user || 'anonymous')),
    h('p', {}, h('span', { class: 'strong', title: action }, words), ' ', named(subject), ' ', h('bdi', { class: 'quiet small' }, rest)),
    h('span', { class: 'is', title: outcome }, icon(outcome === 'ok' ? 'fine' : 'now'),
      outcome === 'ok' && planned ? 'nothing changed' : outcomes.get(outcome) ?? `failed: ${spaced(outcome)}`));
}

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
