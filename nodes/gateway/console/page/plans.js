// Changes whose plan the cluster words: the plan is fetched and shown before anything is done.

import { call } from './api.js';
import { commandLine } from './commands.js';
import { ask, askToType, checkbox } from './dialogs.js';
import { h } from './dom.js';
import { complain, notice } from './notices.js';
import { poll } from './status.js';
import { sentence } from './words.js';

// `words`: of the command behind "dogfs admin". With `word`, that word has to be typed. `agreed` gives
// the members that bind the request to its plan. Throws if the cluster refuses to plan.
export async function showPlan({ method = 'POST', route, body, words, result, remark, agreed = () => ({}), ...dialog }) {
  const planned = await call(method, route, { body: { ...body, plan: true } });
  const risks = planned.locked_out ?? [];
  const force = risks.length > 0 || undefined;
  const line = commandLine('admin', ...words, ...(force ? ['--force'] : []));
  const brief = (text) => sentence(text.replace(/(sha256:\w{12})\w+/g, '$1…'));
  const fields = [h('ul', { class: 'stack' }, planned.plan.map((step) => h('li', {}, h('p', {}, brief(step))))), remark && h('p', {}, remark),
    risks.map((risk) => h('p', { class: 'error' }, `Locked out: ${risk}.`)), force && checkbox('Go on all the same', { required: true })];
  const act = async () => {
    await call(method, route, { body: { ...body, ...agreed(planned), force } });
    notice(result, { line });
    poll();
  };
  if (dialog.word) askToType({ ...dialog, fields, line, act });
  else ask({ ...dialog, fields, line: () => line, act, danger: force });
}

export const askWithPlan = (change) => showPlan(change).catch(complain);
