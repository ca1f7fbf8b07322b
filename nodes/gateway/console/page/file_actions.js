// Downloading, sharing, making and deleting entries. `files` is the place that shows their folder.

import { get, noAnswer, post, refusal, remove } from './api.js';
import { command, commandLine, quoted, s3Line } from './commands.js';
import { ask, askToType, field, inform } from './dialogs.js';
import { h, named } from './dom.js';
import { rightsAt, versioningOf } from './listing.js';
import { complain, notice } from './notices.js';
import { bucketOf, encoded, fileAddress, join, last, withQuery } from './paths.js';
import { restoreLine } from './versions.js';
import { count, date, duration } from './words.js';

const addressLengthMax = 8000;  // what proxies commonly accept
const isFolder = (entry) => entry.type === 'directory';
const recursive = (entries) => (entries.some(isFolder) ? ['-r'] : []);

// "dog.jpg is", "2 entries are"
export const subject = (names) => (names.length === 1 ? [named(names[0]), ' is'] : `${count(names.length, 'entry', 'entries')} are`);

const pathWords = (files, entries) => entries.map((entry) => quoted(files.pathOf(entry))).join(' ');
export const downloadLine = (files, entries) => `${commandLine('get', ...recursive(entries))} ${pathWords(files, entries)} .`;
export const removeLine = (files, entries) => `${commandLine('rm', ...recursive(entries))} ${pathWords(files, entries)}`;

// A refusal should be a sentence in the page, not a failed download. Only a GET tells the reason.
async function checkDownload(address) {
  const response = await fetch(address).catch(() => { throw noAnswer(); });
  if (!response.ok) throw refusal(response.status, await response.text());
  await response.body.cancel();
}

// One file as it is; folders and selections as a zip archive.
export async function download(files, entries) {
  const [first] = entries;
  const everything = entries.length === files.listing?.byKey.size && files.path !== '/';
  const query = entries.length === 1 ? { path: files.pathOf(first) } : { path: files.path, name: everything ? [] : entries.map(({ name }) => name) };
  const address = entries.length === 1 && !isFolder(first) ? fileAddress(query.path) : withQuery('/api/v1/archive', query);
  try {
    if (address.length > addressLengthMax) throw new Error('too many entries are selected for one archive; select fewer, or download the whole folder');
    await checkDownload(address);
    h('a', { href: address, download: '' }).click();
  } catch (error) {
    complain(error);
  }
}

export function share(path) {
  const times = [[3600, 'an hour'], [86400, 'a day'], [604800, 'a week']];
  ask({
    title: ['Share ', named(last(path))], verb: 'Make a link',
    fields: [h('label', {}, h('span', {}, 'Whoever has the link can read this file, without a key, for'),
      h('select', { name: 'seconds' }, times.map(([seconds, text]) => h('option', { value: String(seconds) }, text))))],
    line: ({ seconds }) => s3Line('s3', 'presign', '--expires-in', seconds, `s3:/${path}`),
    act: async ({ seconds }) => {
      const { url, ends } = await post('/share', { path, seconds: Number(seconds) });
      inform('The link', [h('p', {}, 'It works until ', date(ends), '.'), command(url)]);
    },
  });
}

export function makeFolder(files) {
  ask({
    title: 'New folder', verb: 'Make', fields: [field('Name', 'name', { required: true, dir: 'auto' })],
    line: ({ name }) => commandLine('mkdir', join(files.path, name || 'NAME')),
    act: async ({ name }) => {
      await post('/directories', { path: join(files.path, name) });
      await files.reveal(name);
    },
  });
}

async function takeBack(files, removals) {
  const line = removals.map(({ removed, version }) => (version ? restoreLine(removed, version) : commandLine('trash', 'restore', removed))).join('\n');
  try {
    const warnings = [];
    for (const { removed, version, since } of removals) warnings.push((await post(version ? '/versions/restore' : '/trash/restore', { path: removed, version, since })).warning);
    notice([subject(removals.map(({ removed }) => removed)), ' back.'], { line, warnings });
  } catch (error) {
    complain(error);
  }
  await files.read();
}

// {versions: they stay as versions} or {seconds: in the trash}, or {loss: why they cannot be taken back}.
async function fateOf(paths) {
  const buckets = [...new Set(paths.map(bucketOf))];
  const states = await Promise.all(buckets.map((bucket) => versioningOf(bucket).catch(() => undefined)));
  if (states.includes('Suspended')) return { loss: 'Versioning is suspended in this bucket, so files that were stored without a version cannot be taken back.' };
  if (states.every((state) => state === 'Enabled')) return { versions: true };
  const { kept_seconds: seconds } = await get('/trash', { limit: 1 });
  if (!seconds) return { loss: 'This cluster keeps no trash, so this cannot be taken back. “dogfs trash 30d” turns the trash on.' };
  const rights = await Promise.all(buckets.map((bucket) => rightsAt(bucket)));
  if (rights.some(({ read_versioning: known }, i) => !known && paths.some((path) => path.startsWith(`${buckets[i]}/`))))
    return { loss: 'You may not see whether this bucket keeps versions, so it may not be possible to take this back.' };
  return { seconds };
}

// With a trash or with versions it is done at once and can be taken back; else it asks first.
export async function removeEntries(files, entries) {
  const names = entries.map(({ name }) => name);
  const line = removeLine(files, entries);
  const onlyEmpty = files.path === '/' && !files.rights.write;  // only the root key deletes a bucket with its files
  const removals = [];
  const removeRest = async () => {
    try {
      for (const entry of entries.slice(removals.length))
        removals.push(await remove(`/files${encoded(files.pathOf(entry))}`, { recursive: isFolder(entry) && !onlyEmpty }));
    } catch (error) {
      if (removals.length) error.message += `. ${removals.length} of ${entries.length} entries were deleted`;
      throw error;
    } finally {
      await files.read();
    }
  };
  try {
    const { versions, seconds, loss } = onlyEmpty ? { loss: 'A bucket has to be empty. Its settings cannot be taken back.' }
      : await fateOf(entries.map((entry) => files.pathOf(entry)));
    if (loss) {
      const single = entries.length === 1;
      askToType({
        title: ['Delete ', single ? named(names[0]) : count(names.length, 'entry', 'entries'), ' for good?'], verb: 'Delete for good', line,
        fields: [h('p', {}, loss)], word: single ? names[0] : String(names.length), label: single ? undefined : 'Type the number of entries to confirm',
        act: async () => {
          await removeRest();
          notice([subject(names), ' deleted.'], { line });
        },
      });
      return;
    }
    await removeRest();
    const undoable = !versions || removals.every(({ version }) => version);
    notice([subject(names), versions ? ' deleted; “Show deleted” leads to the versions.' : ` in the trash for ${duration(seconds)}.`],
      { line, action: undoable && 'Take back', act: () => takeBack(files, removals) });
  } catch (error) {
    complain(error);
  }
}
