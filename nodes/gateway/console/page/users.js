// Users: who may use the gateways, with which access keys, groups and policies.

import { events, get, post, put, remove, user as self } from './api.js';
import { command, commandLine } from './commands.js';
import { ask, askToType, checkbox, field, inform } from './dialogs.js';
import { actions, button, fill, h, icon, pageTitle, quiet, waiting } from './dom.js';
import { groupList } from './groups.js';
import { complain, notice } from './notices.js';
import { meaning, policyChoices, policyList, toggled } from './policies.js';
import { byName, count, sentence } from './words.js';

const userAddress = (name) => `/users/${encodeURIComponent(name)}`;

function showKey(key) {
  inform(`A key for ${key.user}`, [h('p', {}, 'The secret key is shown only this once.'),
    h('div', { class: 'stack' }, quiet('Access key'), command(key.access_key), quiet('Secret key'), command(key.secret_key))], 'I have kept it');
}

// The address names the opened user, #/users/alice, or group, #/users?group=staff.
export class Users {
  constructor(place, { path, query, signal }) {
    this.opened = query.has('group') ? `?group=${encodeURIComponent(query.get('group'))}` : path && `/${encodeURIComponent(path.slice(1))}`;
    this.page = h('div', { class: 'page' });
    fill(place, pageTitle('Users'), this.page);
    events.addEventListener('recovered', () => this.read(), { signal });
    this.read();
  }

  async read() {
    const work = Promise.all(['/users', '/user-groups', '/policies'].map((route) => get(route)));
    try {
      [{ users: this.users }, { groups: this.groups }, { policies: this.policies }] = await (this.users ? work : waiting(this.page, 'Reading the users…', work));
      this.show();
    } catch (error) {
      fill(this.page, h('section', {}, h('p', { class: 'error' }, sentence(error.message)), actions(button('Try again', () => this.read()))));
    }
  }

  show() {
    fill(this.page,
      h('section', { 'aria-label': 'Users' },
        h('div', { class: 'row' }, h('h2', { class: 'grow' }, 'Users'), !self.temporary && button('Add a user', () => this.add(), { icon: 'add', class: 'first' })),
        h('p', {}, this.users.length ? 'Each user has access keys, for this page and for S3. The root key may do everything.'
          : 'There are no users yet. Add one for each person and program that needs an access key:'),
        this.users.length ? h('ul', {}, this.users.sort(byName).map((user) => this.user(user))) : command('dogfs admin user add alice --policies readwrite')),
      groupList(this), policyList(this));
  }

  // A row that opens `details`. `address` follows "#/users".
  opener(address, cells, details) {
    const toggle = () => {
      this.opened = this.opened === address ? '' : address;
      history.replaceState(null, '', `#/users${this.opened}`);
      this.show();
    };
    return h('li', {}, h('button', { type: 'button', class: 'opener user', 'aria-expanded': String(this.opened === address), 'data-name': address, onclick: toggle }, cells),
      this.opened === address && h('div', { class: 'more' }, details()));
  }

  // For changes that need no question. One follows the other, as each starts from the last one's result.
  change(work, text, line) {
    this.changes = Promise.resolve(this.changes).then(work).then(() => notice(text, { line }), complain).then(() => this.read());
  }

  user(user) {
    const rights = [...user.policies.map(meaning), ...user.groups.map((group) => `do what the group ${group} may`)];
    return this.opener(`/${encodeURIComponent(user.name)}`, [h('span', { class: 'strong' }, user.name),
      user.disabled ? h('span', { class: 'is' }, icon('soon'), 'disabled') : h('span', {}, `may ${rights.join('; ') || 'do nothing yet'}`),
      h('span', { class: 'figure' }, count(user.keys.length, 'key'))], () => this.details(user));
  }

  details({ name, policies, groups, keys, disabled }) {
    const setMember = (member, value, on) => () =>
      put(userAddress(name), { [member]: toggled(this.users.find((user) => user.name === name)[member], value, on) });
    const setPolicy = (policy, on) => this.change(setMember('policies', policy, on), `${name} ${on ? 'has' : 'no longer has'} the policy ${policy}.`,
      commandLine('admin', 'user-policy', on ? 'attach' : 'detach', policy, '--user', name));
    const setGroup = (group, on) => this.change(setMember('groups', group, on), `${name} ${on ? 'is' : 'is no longer'} in the group ${group}.`,
      commandLine('admin', 'user-group', on ? 'join' : 'leave', group, name));
    const verb = disabled ? 'enable' : 'disable';
    return [policyChoices(this.policies, policies, setPolicy),
      this.groups.length > 0 && h('fieldset', {}, h('legend', {}, 'Groups'), this.groups.map((group) =>
        checkbox(group.name, { name: `group ${group.name}`, checked: groups.includes(group.name), onchange: ({ target }) => setGroup(group.name, target.checked) }))),
      h('ul', { 'aria-label': 'Access keys' }, keys.map((key) => h('li', { class: 'row' }, h('code', {}, key),
        button('Remove…', () => this.removeKey(name, key), { class: 'plain', 'aria-label': `Remove the key ${key}` })))),
      actions(
        !self.temporary && button('Add a key', () => this.change(() => post('/keys', { user: name }).then(showKey), `${name} has another key.`, commandLine('admin', 'user', 'key', 'add', name)), { icon: 'add' }),
        button(disabled ? 'Enable' : 'Disable', () => this.change(() => put(userAddress(name), { disabled: !disabled }), `${name} is ${verb}d.`, commandLine('admin', 'user', verb, name)), { 'data-name': 'state' }),
        button('Remove the user…', () => this.remove(name), { icon: 'remove' }))];
  }

  add() {
    const line = ({ name, policy }) => commandLine('admin', 'user', 'add', name || 'NAME', ...(policy ? ['--policies', policy] : []));
    ask({
      title: 'Add a user', verb: 'Add', line,
      fields: [field('Name', 'name', { required: true }), h('label', {}, h('span', {}, 'May'), h('select', { name: 'policy' },
        this.policies.map(({ name }) => h('option', { value: name, selected: name === 'readonly' }, meaning(name))), h('option', { value: '' }, 'do nothing yet')))],
      act: async ({ name, policy }) => {
        const key = await post('/users', { name, policies: policy ? [policy] : [] });
        notice(`${name} is added.`, { line: line({ name, policy }) });
        this.opened = `/${encodeURIComponent(name)}`;
        await this.read();
        showKey(key);
      },
    });
  }

  removeKey(name, key) {
    const line = commandLine('admin', 'user', 'key', 'remove', key);
    ask({
      title: `Remove this key of ${name}?`, verb: 'Remove', danger: true, line: () => line,
      fields: [h('p', {}, 'Programs and shared links that use ', h('code', {}, key), ' stop working at once. This cannot be taken back.')],
      act: async () => {
        await remove(`/keys/${encodeURIComponent(key)}`);
        notice(`The key ${key} is removed.`, { line });
        await this.read();
      },
    });
  }

  remove(name) {
    const line = commandLine('admin', 'user', 'remove', name);
    askToType({
      title: `Remove ${name}?`, verb: 'Remove', word: name, line,
      fields: [h('p', {}, 'The user’s keys stop working at once, and cannot be taken back. The buckets stay.')],
      act: async () => {
        await remove(userAddress(name));
        notice(`${name} is removed.`, { line });
        await this.read();
      },
    });
  }
}
