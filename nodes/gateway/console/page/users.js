// Users: who may use the gateways, with which keys, and what for.

import { ask, button, call, command, commandLine, complain, count, field, get, h, icon, notice, post, waiting } from './common.js';
import { byName } from './cluster.js';
import { policyList } from './policies.js';

const meanings = {
  admin: 'do everything', readonly: 'read all files', readwrite: 'read and change all files',
  'own-buckets': 'make buckets, and use them', metrics: 'read the metrics',
};
const meaning = (policy) => (Object.hasOwn(meanings, policy) ? meanings[policy] : `do what ${policy} allows`);

// The secret is told this once.
function showKey(key) {
  const text = (label, value) => [h('p', { class: 'quiet' }, label), command(value)];
  ask({ title: `A key for ${key.user}`, verb: 'I have kept it', act: () => {}, cancel: false,
    fields: [h('p', {}, 'The secret is shown this once. Give both to who uses them.'),
      h('div', {}, text('Access key', key.access_key), text('Secret key', key.secret_key))] });
}

export class Users {
  constructor(place, { path }) {
    this.open = path.slice(1);
    this.list = h('section', { 'aria-label': 'Users' });
    this.policies = h('section', { 'aria-label': 'Policies' });
    place.replaceChildren(h('div', { class: 'page' }, this.list, this.policies));
    this.read();
  }
  end() {}

  async read() {
    try {
      const [known, { policies }] = await waiting(this.list, 'Reading the users…', Promise.all([get('/users'), get('/policies')]));
      this.known = known;
      this.policies.replaceChildren(...policyList(policies, known.users, () => this.read()));
      this.show();
    } catch (error) {
      this.list.replaceChildren(h('p', { class: 'error' }, error.message));
    }
  }

  show() {
    const { users } = this.known;
    this.list.replaceChildren(
      h('div', { class: 'row' }, h('h2', { class: 'grow' }, 'Users'), button('Add a user', () => this.add(), { icon: 'add', class: 'first' })),
      h('p', {}, users.length ? 'Each has access keys, for this page and for S3. The root key stands above them.'
        : 'Only the root key may use the gateways so far. Add a user for each person and program:'),
      users.length ? h('ul', { class: 'servers' }, users.sort(byName).map((user) => this.user(user)))
        : command('dogfs admin user add alice --policies readwrite'));
  }

  user(user) {
    const chosen = user.name === this.open;
    const toggle = () => {
      this.open = chosen ? '' : user.name;
      history.replaceState(null, '', `#/users${this.open && `/${encodeURIComponent(this.open)}`}`);
      this.show();
      this.list.querySelector(`[data-name="${CSS.escape(user.name)}"]`).focus();
    };
    const may = user.policies.map(meaning).join('; ') || (user.groups.length ? `what ${user.groups.join(', ')} may` : 'nothing yet');
    return h('li', {},
      h('button', { type: 'button', class: 'server user', 'aria-expanded': String(chosen), 'data-name': user.name, onclick: toggle },
        h('span', { class: 'strong' }, user.name), h('span', {}, user.disabled ? [icon('soon'), ' disabled'] : `may ${may}`),
        h('span', { class: 'figure' }, count(user.keys.length, 'key'))),
      chosen ? this.more(user) : null);
  }

  more(user) {
    const path = `/users/${encodeURIComponent(user.name)}`;
    const act = (work, text, line) => async () => {
      try {
        const answer = await work();
        notice(text, { line });
        await this.read();
        if (answer.secret_key) showKey(answer);
      } catch (error) {
        complain(error);
      }
    };
    const choices = this.known.policies.map((name) => {
      const box = h('input', { type: 'checkbox', name, checked: user.policies.includes(name) });
      box.addEventListener('change', () => act(() => call('PUT', path, { body: {
        policies: box.checked ? [...user.policies, name] : user.policies.filter((other) => other !== name) } }),
      `${user.name} ${box.checked ? 'has' : 'has no more'} the policy ${name}`,
      commandLine('admin', 'user-policy', box.checked ? 'attach' : 'detach', name, '--user', user.name))());
      return h('label', { class: 'check' }, box, h('span', {}, meaning(name)), meanings[name] ? h('span', { class: 'quiet small' }, name) : null);
    });
    const state = user.disabled ? 'enable' : 'disable';
    return h('div', { class: 'more' },
      h('fieldset', {}, h('legend', {}, 'May'), choices),
      h('ul', {}, user.keys.map((key) => h('li', { class: 'row' }, h('code', { class: 'grow' }, key),
        button('Remove', act(() => call('DELETE', `/keys/${encodeURIComponent(key)}`), `The key ${key} is removed`, commandLine('admin', 'user', 'key', 'remove', key)), { class: 'plain', 'aria-label': `Remove the key ${key}` })))),
      h('div', { class: 'row actions' },
        button('Add a key', act(() => post('/keys', { user: user.name }), `${user.name} has one more key`, commandLine('admin', 'user', 'key', 'add', user.name)), { icon: 'add' }),
        button(user.disabled ? 'Enable' : 'Disable', act(() => call('PUT', path, { body: { disabled: !user.disabled } }), `${user.name} is ${state}d`, commandLine('admin', 'user', state, user.name))),
        button('Remove…', () => this.remove(user), { icon: 'remove' })),
      command(commandLine('admin', 'user', state, user.name)));
  }

  add() {
    ask({
      title: 'Add a user', verb: 'Add',
      fields: [field('Name', 'name', { required: true }), h('label', {}, h('span', {}, 'May'),
        h('select', { name: 'policy' }, this.known.policies.map((name) => h('option', { value: name, selected: name === 'readonly' }, meaning(name)))))],
      line: ({ name, policy }) => commandLine('admin', 'user', 'add', name || 'NAME', '--policies', policy),
      act: async ({ name, policy }) => {
        const key = await post('/users', { name, policies: [policy] });
        notice(`${name} is added`, { line: commandLine('admin', 'user', 'add', name, '--policies', policy) });
        this.open = name;
        await this.read();
        showKey(key);
      },
    });
  }

  remove(user) {
    ask({
      title: `Remove ${user.name}?`, verb: 'Remove', danger: true, line: () => commandLine('admin', 'user', 'remove', user.name),
      fields: [h('p', {}, 'Its keys stop working at once, and cannot be had back. Its buckets stay.'), field('Type its name to confirm', 'name', { required: true })],
      act: async ({ name }) => {
        if (name !== user.name) throw new Error('that is not its name');
        await call('DELETE', `/users/${encodeURIComponent(name)}`);
        notice(`${name} is removed`, { line: commandLine('admin', 'user', 'remove', name) });
        await this.read();
      },
    });
  }
}
