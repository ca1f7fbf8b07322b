// Where a file lies: its shards over the servers, drawn and in words.

import { count, h, number } from './common.js';

const words = { there: 'there', lost: 'lost', silent: 'no answer', missing: 'missing' };
const blocksDrawn = 300;

// Each server is a row, each block of the file a square in it.
export function shardMap(found) {
  if (found.in_metadata) return h('p', {}, 'It is small, and lies in the metadata, on each metadata server.');
  const servers = new Map();
  for (const block of found.blocks.slice(0, blocksDrawn))
    for (const shard of block.shards) {
      const name = shard.server || 'no server';
      if (!servers.has(name)) servers.set(name, []);
      servers.get(name).push(shard.state);
    }
  const margin = Math.min(...found.blocks.map((block) => block.there - block.needed));
  const lack = found.blocks.filter((block) => block.there < block.shards.length).length;
  const [first] = found.blocks;
  const state = !lack ? `${count(found.blocks.length, 'block')}, with all shards.`
    : found.blocks.length === 1 ? `${first.there} of ${first.shards.length} shards are there, and ${first.needed} would do.`
      : `${number(lack)} of ${count(found.blocks.length, 'block')} lack shards.`;
  const safe = margin < 0 ? 'It cannot be read now.' : margin === 0 ? 'The next loss may make it unreadable.'
    : lack ? `${count(margin, 'more server')} may fail.` : `Any ${count(margin, 'server')} may fail.`;
  const rows = [...servers].sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true })).map(([name, states]) => {
    const worst = ['silent', 'lost', 'missing'].find((state) => states.includes(state)) || 'there';
    return h('tr', {}, h('th', { scope: 'row' }, name),
      h('td', { class: 'squares', 'aria-hidden': 'true' }, states.map((state) => h('i', { class: state }))),
      h('td', {}, worst === 'there' ? count(states.length, 'shard') : words[worst]));
  });
  return [
    h('p', {}, `${state} ${safe}`),
    h('table', { class: 'shards' }, h('caption', { class: 'unseen' }, 'Shards by server'), h('tbody', {}, rows)),
    found.blocks.length > blocksDrawn ? h('p', { class: 'quiet' }, `The first ${blocksDrawn} blocks are drawn.`) : ''];
}
