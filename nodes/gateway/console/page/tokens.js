// Join tokens, with which new servers enter a secure cluster.

import { may, post, user } from './api.js';
import { command, commandLine } from './commands.js';
import { ask, choice, inform } from './dialogs.js';
import { button, h, heading, quiet, records, rowButton } from './dom.js';
import { notice } from './notices.js';
import { count, duration } from './words.js';

const roles = { chunk: 'a chunk server', meta: 'a metadata server' };

function create(changed) {
  const line = ({ role, hours }) => commandLine('admin', 'token', 'create', '--role', role, '--for', `${hours}h`);
  ask({
    title: 'Create a join token', verb: 'Create', line,
    fields: [choice('For', 'role', Object.entries(roles).filter(([role]) => user.root || role === 'chunk')),
      !user.root && quiet('Only the root key admits a metadata server.'),
      choice('Expires in', 'hours', [['1', 'an hour'], ['24', 'a day'], ['168', 'a week']])],
    act: async (values) => {
      const { id, token } = await post('/tokens', { role: values.role, seconds: 3600 * values.hours });
      notice(`The join token ${id} is created.`, { line: line(values) });
      changed();
      inform(`A join token for ${roles[values.role]}`, [h('p', {}, 'It is shown only this once. Give it to the server in DOGFS_TOKEN, or with --token-file.'), command(token)], 'I have kept it');
    },
  });
}

function revoke(id, changed) {
  const line = commandLine('admin', 'token', 'revoke', id);
  ask({
    title: `Revoke the join token ${id}?`, verb: 'Revoke', danger: true, line: () => line, fields: [h('p', {}, 'No server can join with it afterwards.')],
    act: async () => {
      await post('/tokens/revoke', { token: id });
      notice(`The join token ${id} is revoked.`, { line });
      await changed();
    },
  });
}

export function joinTokens({ mode, tokens }, changed) {
  const manages = mode !== 'off' && may('ManageSecurity');
  const waiting = tokens.filter(({ state }) => state === 'unused');
  const joined = tokens.map((token) => token.used_by).filter(Boolean).sort();
  return [heading('Join tokens', manages && !user.temporary && button('Create a token', () => create(changed), { icon: 'add' })),
    h('p', {}, 'A token lets one new server join. ', waiting.length ? `${count(waiting.length, 'token is', 'tokens are')} unused.` : 'No token is waiting for a server.'),
    waiting.length > 0 && records('Join tokens', ['Token', 'For', 'Expires', ''], waiting.map(({ id, role, seconds_left: left }) =>
      [h('code', {}, id), roles[role], `in ${duration(left)}`, manages && rowButton('Revoke', `the token ${id}`, () => revoke(id, changed))])),
    joined.length > 0 && quiet(`Joined with a token: ${joined.join(', ')}.`)];
}
