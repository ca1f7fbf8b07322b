// Versions: whether a bucket keeps them, those of a file, and the way back to one.

import { ask, button, call, command, date, fileAddress, get, h, last, notice, number, post, s3Line, s3Object, size }
  from './common.js';

const listed = 50;

// Of the bucket that has the directory: 'Enabled', 'Suspended', or nothing.
export async function versioningOf(directory) {
  if (directory === '/') return undefined;
  return (await get('/stat', { path: `/${directory.split('/')[1]}` })).versioning;
}

export const restoreLine = (path, version) =>
  s3Line('s3api', 'copy-object', ...s3Object(path), '--copy-source', `${path.slice(1)}?versionId=${version}`);

function restore(path, { version, modified, bytes }, after) {
  const line = restoreLine(path, version);
  ask({
    title: `Restore ${last(path)}?`, verb: 'Restore', line: () => line,
    fields: [h('p', {}, 'A copy of the version of ', date(modified), ` (${size(bytes)}) becomes the latest.`)],
    act: async () => {
      await post('/versions/restore', { path, version });
      notice(`${path} is restored`, { line });
      await after();
    },
  });
}

// Nothing if the path has none. `after` is called when one was restored.
export async function versionList(path, after) {
  const { versions } = await get('/versions', { path });
  if (!versions.length) return [];
  const row = (one, i) => h('li', {}, date(one.modified),
    one.deleted ? h('span', { class: 'quiet' }, 'deleted') : [
      h('a', { href: `${fileAddress(path)}?version=${encodeURIComponent(one.version)}`, download: last(path), title: 'Download this version' }, size(one.bytes)),
      i === 0 ? h('span', { class: 'quiet' }, 'latest') : button('Restore', () => restore(path, one, after), { class: 'plain' })]);
  const [, bucket, , key] = s3Object(path);
  return [h('h3', {}, 'Versions'), h('ul', { class: 'versions' }, versions.slice(0, listed).map(row)),
    versions.length > listed ? h('p', { class: 'quiet' }, `and ${number(versions.length - listed)} older ones`) : '',
    command(s3Line('s3api', 'list-object-versions', '--bucket', bucket, '--prefix', key))];
}

export function versioningSection({ path, versioning }, after) {
  const on = versioning === 'Enabled';
  const verb = on ? 'Suspend versions' : 'Keep versions';
  const line = s3Line('s3api', 'put-bucket-versioning', '--bucket', path.slice(1), '--versioning-configuration', `Status=${on ? 'Suspended' : 'Enabled'}`);
  const change = () => ask({
    title: `${verb} in ${last(path)}?`, verb, line: () => line,
    fields: [h('p', {}, on ? 'The versions so far stay. What is stored from now on is lost when it is replaced or deleted.'
      : 'Files that are replaced or deleted here or through S3 stay as versions, and take space. '
        + 'Deleting a whole directory makes no versions. This can be suspended, but not undone.')],
    act: async () => {
      await call('PUT', '/versioning', { body: { path, enabled: !on } });
      notice(`${path} keeps ${on ? 'no new ' : ''}versions`, { line });
      await after();
    },
  });
  return h('section', {}, h('h3', {}, 'Versions'),
    h('p', {}, on ? 'Replaced and deleted files are kept.' : versioning ? 'Suspended: only the versions so far are kept.' : 'None are kept.'),
    button(`${verb}…`, change));
}
