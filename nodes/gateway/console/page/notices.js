// Notices: the last action with its command and the way back, or the reason of a refusal. They take
// a row below the page, so they cover nothing.

import { command } from './commands.js';
import { button, fill, h, icon, iconButton } from './dom.js';
import { sentence } from './words.js';

const shownMs = 12000;
export const notices = h('div', { class: 'notices', role: 'status' });
export const done = [];  // the actions in this page, the newest first

// `text`: a string, or a list of strings and elements.
export const record = (text, line) => done.unshift({ text: h('p', {}, text).cloneNode(true), line, at: new Date() });

export function notice(text, { bad = false, line, action, act, warnings = [] } = {}) {
  const warning = warnings.filter(Boolean).map((one) => ` ${sentence(one)}`).join('');
  if (!bad) record([text, warning], line);
  const box = h('div', { class: bad ? 'notice bad' : 'notice' });
  fill(box, icon(bad ? 'now' : warning ? 'soon' : 'fine'), h('p', {}, text, warning),
    action && button(action, () => { box.remove(); act(); }, { class: 'plain strong' }),
    line && command(line), iconButton('close', 'Close the notice', () => box.remove()));
  fill(notices, box);
  const expire = () => (box.matches(':hover, :focus-within') ? setTimeout(expire, shownMs) : box.remove());
  if (!bad && !warning) setTimeout(expire, shownMs);
}

export function complain(error) {
  if (error.name !== 'AbortError' && error.status !== 401) notice(sentence(error.message), { bad: true });
}
