// The settings of a bucket: versioning, access and tags. lifecycle.js has its lifecycle rules.

import { get, put, remove } from './api.js';
import { s3Line } from './commands.js';
import { ask, checkbox, field, policyEditor } from './dialogs.js';
import { actions, button, fill, h, named, quiet } from './dom.js';
import { lifecycleRules } from './lifecycle.js';
import { notice } from './notices.js';
import { count, sentence } from './words.js';

const publicAccess = [
  ['block_public_acls', 'BlockPublicAcls', 'Refuse new public ACLs'],
  ['ignore_public_acls', 'IgnorePublicAcls', 'Ignore existing public ACLs'],
  ['block_public_policy', 'BlockPublicPolicy', 'Refuse a new public bucket policy'],
  ['restrict_public_buckets', 'RestrictPublicBuckets', 'Ignore public grants of the bucket policy'],
];

// One bucket, for the sections below. `change` is ask() for a setting: `words` gives the arguments of
// "aws s3api", and `result` is the text of the notice.
function settingsOf(path, rights, changed) {
  const change = ({ words, result, act, ...rest }) => {
    const line = (values) => {
      const [operation, ...options] = words(values);
      return s3Line('s3api', operation, '--bucket', path.slice(1), ...options);
    };
    ask({ ...rest, line, act: async (values) => {
      await act(values);
      notice([named(path), `: ${result}.`], { line: line(values) });
      await changed();
    } });
  };
  return { path, rights, change };
}

function versioning({ path, rights, change }, state) {
  const enabled = state === 'Enabled';
  const verb = enabled ? 'Suspend versioning' : 'Keep versions';
  const toggle = () => change({
    title: `${verb}?`, verb, result: `versioning is ${enabled ? 'suspended' : 'enabled'}`,
    fields: [h('p', {}, enabled ? 'Existing versions stay. Files stored from now on are lost when they are replaced or deleted.'
      : 'Replaced and deleted files stay as versions, and take space. This can be suspended, but not undone.')],
    words: () => ['put-bucket-versioning', '--versioning-configuration', `Status=${enabled ? 'Suspended' : 'Enabled'}`],
    act: () => put('/versioning', { path, enabled: !enabled }),
  });
  return [h('p', {}, enabled ? 'Replaced and deleted files are kept.' : state ? 'Suspended: only existing versions are kept.' : 'No versions are kept.'),
    rights.write_versioning && button(`${verb}…`, toggle)];
}

async function bucketPolicy({ path, rights, change }) {
  const { text } = await get('/bucket/policy', { path });
  const example = JSON.stringify({ Version: '2012-10-17', Statement: [{ Effect: 'Allow',
    Principal: { AWS: 'arn:aws:iam:::user/alice' }, Action: 's3:GetObject', Resource: `arn:aws:s3:::${path.slice(1)}/*` }] }, null, 2);
  const edit = () => change({
    title: 'Bucket policy', verb: 'Save', result: 'the bucket policy is saved',
    fields: [policyEditor(text || example), quiet('In a terminal, with this text in policy.json:')],
    words: () => ['put-bucket-policy', '--policy', 'file://policy.json'], act: (values) => put('/bucket/policy', { path, text: values.text }),
  });
  const drop = () => change({
    title: 'Remove the bucket policy?', verb: 'Remove', danger: true, result: 'the bucket policy is removed',
    fields: [h('p', {}, 'Its Allow and Deny statements end at once.')],
    words: () => ['delete-bucket-policy'], act: () => remove('/bucket/policy', { path }),
  });
  return [text ? h('pre', { tabindex: '0', role: 'group', 'aria-label': 'Bucket policy' }, text) : h('p', {}, 'No bucket policy. The owner, ACLs and the users’ policies decide.'),
    rights.write_policy && actions(button(text ? 'Edit the policy…' : 'Add a policy…', edit), text && button('Remove the policy…', drop))];
}

async function publicAccessBlock({ path, rights, change }) {
  const settings = await get('/bucket/public-access', { path });
  const active = publicAccess.filter(([key]) => settings[key]).length;
  const edit = () => change({
    title: 'Block public access', verb: 'Save', result: 'the block of public access is saved',
    fields: [h('div', {}, publicAccess.map(([name, , label]) => checkbox(label, { name, checked: settings[name] })))],
    words: (values) => ['put-public-access-block', '--public-access-block-configuration', publicAccess.map(([key, name]) => `${name}=${key in values}`).join(',')],
    act: (values) => put('/bucket/public-access', { path, ...Object.fromEntries(publicAccess.map(([key]) => [key, key in values])) }),
  });
  const state = active === publicAccess.length ? 'blocked' : active ? `partly blocked, by ${count(active, 'setting')} of ${publicAccess.length}` : 'possible, if a policy or an ACL grants it';
  return [h('p', {}, `Public access is ${state}.`), rights.write_public_access && button('Block public access…', edit)];
}

async function bucketTags({ path, rights, change }) {
  const tags = Object.entries((await get('/bucket/tags', { path })).tags);
  const without = (key) => tags.filter(([other]) => other !== key);
  const save = (dialog, tagsOf) => change({
    ...dialog, result: 'the tags are saved', act: (values) => put('/bucket/tags', { path, tags: Object.fromEntries(tagsOf(values)) }),
    words: (values) => (tagsOf(values).length
      ? ['put-bucket-tagging', '--tagging', JSON.stringify({ TagSet: tagsOf(values).map(([Key, Value]) => ({ Key, Value })) })] : ['delete-bucket-tagging']),
  });
  const add = () => save({ title: 'Add a tag', verb: 'Save', fields: [field('Key', 'key', { required: true }), field('Value', 'value')] },
    ({ key, value }) => [...without(key), [key, value]]);
  const drop = (key) => save({ title: ['Remove the tag ', named(key), '?'], verb: 'Remove' }, () => without(key));
  return [tags.length ? h('ul', {}, tags.map(([key, value]) => h('li', { class: 'row' }, h('p', { class: 'grow' }, named(key), ' = ', named(value)),
    rights.write_tags && button('Remove', () => drop(key), { class: 'plain', 'aria-label': `Remove the tag ${key}` })))) : h('p', {}, 'No tags.'),
  rights.write_tags && button('Add a tag…', add)];
}

// `parts`: contents or promises of contents; false for those that the user may not read.
function section(title, ...parts) {
  const boxes = parts.filter(Boolean).map((part) => {
    const box = h('div', { class: 'stack' });
    Promise.resolve(part).then((content) => fill(box, content), (error) => fill(box, quiet(sentence(error.message))));
    return box;
  });
  return boxes.length > 0 && h('section', { 'aria-label': title }, h('h3', {}, title), boxes);
}

export function bucketSections({ path, versioning: state }, rights, changed) {
  const bucket = settingsOf(path, rights, changed);
  return [section('Versions', rights.read_versioning && versioning(bucket, state)),
    section('Access', rights.read_policy && bucketPolicy(bucket), rights.read_public_access && publicAccessBlock(bucket)),
    section('Lifecycle', rights.read_lifecycle && lifecycleRules(bucket)),
    section('Tags', rights.read_tags && bucketTags(bucket))];
}
