// Emptying a server: its plan, beginning, progress and end.

import { ask, commandLine, complain, count, duration, h, notice, post, sample, size } from './common.js';

const drains = new Map();  // by server: the most shards that it was seen with, and samples of what is left

export async function drain(name, after) {
  try {
    const plan = await post('/drain', { servers: [name], plan: true });
    const [server] = plan.servers;
    if (plan.blocks_without_place) {
      complain(new Error(`${name} cannot be emptied: ${count(plan.blocks_without_place, 'block')} need more servers than would be left. Add a chunk server first`));
      return;
    }
    if (plan.obstacle) throw new Error(plan.obstacle);
    const takes = plan.bytes_per_second ? `, in ${duration(server.bytes / plan.bytes_per_second)} or more` : '';
    ask({
      title: `Empty ${name}?`, verb: 'Begin',
      fields: [h('p', {}, `${size(server.bytes)} in ${count(server.shards, 'shard')} move to ${count(plan.targets.length, 'other server')}${takes}. `
        + 'Everything can be read and written meanwhile, and nothing loses redundancy.')],
      line: () => commandLine('admin', 'drain', name),
      act: async () => {
        await post('/drain', { servers: [name] });
        drains.set(name, { most: server.shards, seen: [] });
        notice(`${name} is being emptied`, { line: commandLine('admin', 'drain', name), action: 'Stop', act: () => keep(name, after) });
        after();
      },
    });
  } catch (error) {
    complain(error);
  }
}
export async function keep(name, after) {
  try {
    await post('/drain/cancel', { servers: [name] });
    drains.delete(name);
    notice(`${name} takes shards again`, { line: commandLine('admin', 'drain', '--cancel', name) });
    after();
  } catch (error) {
    complain(error);
  }
}

// Of a server of a plan.
export function drainProgress({ name, shards }) {
  const { most, seen } = drains.get(name) || { most: 0, seen: [] };
  drains.set(name, { most: Math.max(most, shards), seen });
  return { name, shards, most: Math.max(most, shards), left: sample(seen, shards) };
}
