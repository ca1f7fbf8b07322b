// Policies: what users may do, in the language of S3.

import { ask, button, call, commandLine, field, h, notice } from './common.js';

const example = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: ['s3:GetObject', 's3:ListBucket'], Resource: ['arn:aws:s3:::photos', 'arn:aws:s3:::photos/*'] }],
}, null, 2);
const address = (name) => `/policies/${encodeURIComponent(name)}`;
const editor = (value, readonly) => h('label', {}, h('span', {}, 'Policy, as JSON'),
  h('textarea', { name: 'text', rows: '12', required: true, spellcheck: 'false', readonly, value }));

// Without `policy` a new one.
function edit(policy, after) {
  const line = ({ name = policy.name }) => commandLine('admin', 'user-policy', 'add', name || 'NAME', 'policy.json', ...(policy ? ['--replace'] : []));
  ask({
    title: policy ? `Policy ${policy.name}` : 'Add a policy', verb: 'Save', line,
    fields: [!policy && field('Name', 'name', { required: true }), editor(policy?.text ?? example),
      h('p', { class: 'quiet' }, 'In a terminal, with this text in policy.json:')],
    act: async ({ name = policy.name, text }) => {
      await call('PUT', address(name), { body: { text, replace: Boolean(policy) } });
      notice(`The policy ${name} is saved`, { line: line({ name }) });
      await after();
    },
  });
}

function show({ name, text }) {
  ask({ title: `Policy ${name}`, verb: 'Done', cancel: false, act: () => {},
    fields: [editor(JSON.stringify(JSON.parse(text), null, 2), true)], line: () => commandLine('admin', 'user-policy', 'show', name) });
}

function remove({ name }, after) {
  const line = commandLine('admin', 'user-policy', 'remove', name);
  ask({
    title: `Remove the policy ${name}?`, verb: 'Remove', danger: true, line: () => line,
    fields: [field('Type its name to confirm', 'typed', { required: true })],
    act: async ({ typed }) => {
      if (typed !== name) throw new Error('that is not its name');
      await call('DELETE', address(name));
      notice(`The policy ${name} is removed`, { line });
      await after();
    },
  });
}

export function policyList(policies, users, after) {
  const row = (policy) => {
    const holders = users.filter((user) => user.policies.includes(policy.name)).map((user) => user.name).join(', ');
    const about = [policy.built_in && 'built in', holders && `given to ${holders}`].filter(Boolean).join('; ');
    const action = (verb, act) => button(verb, () => act(policy, after), { class: 'plain', 'aria-label': `${verb} the policy ${policy.name}` });
    return h('li', { class: 'row' }, h('div', { class: 'grow policy' }, h('span', { class: 'strong' }, policy.name), h('span', { class: 'quiet' }, about)),
      policy.built_in ? action('Show', show) : [action('Edit', edit), action('Remove', remove)]);
  };
  return [h('div', { class: 'row' }, h('h2', { class: 'grow' }, 'Policies'), button('Add a policy', () => edit(null, after), { icon: 'add' })),
    h('ul', {}, policies.map(row))];
}
