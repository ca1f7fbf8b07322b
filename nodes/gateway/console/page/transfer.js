// Sends one file. A large file in a bucket becomes a multipart upload, whose id the browser
// remembers: after a lost connection or a closed page only the missing parts are sent.

import { call, get, noAnswer, refusal, Refused, unlessStatus, user } from './api.js';
import { fileAddress, parent } from './paths.js';

const partBytesMin = 8 << 20;
const partsMax = 10000;

const prefix = () => `upload ${user.name} `;
const keyOf = (path) => prefix() + path;
// A browser may forbid storage; then an interrupted upload starts from the beginning.
function stored(use) {
  try {
    return use(localStorage);
  } catch {
    return null;
  }
}

// [{path, upload, bytes, changed}]
export const unfinished = () => stored((all) =>
  Object.keys(all).filter((key) => key.startsWith(prefix())).sort().map((key) => JSON.parse(all[key]))) || [];
const begunAt = (path) => unfinished().find((begun) => begun.path === path);
export const isSameFile = (begun, file) => begun?.bytes === file.size && begun.changed === file.lastModified;

export async function discard(path) {
  const begun = begunAt(path);
  if (!begun) return;
  await call('DELETE', '/uploads', { query: { path, upload: begun.upload } }).catch(unlessStatus(404));
  stored((all) => all.removeItem(keyOf(path)));
}

function put(address, body, { signal, onsent, onlyNew }) {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const request = new XMLHttpRequest();  // fetch tells nothing of an upload's progress
    request.open('PUT', address);
    request.setRequestHeader('X-Dogfs-Console', '1');
    if (onlyNew) request.setRequestHeader('If-None-Match', '*');
    request.upload.onprogress = (event) => onsent(event.loaded);
    request.onload = () => (request.status === 200 ? resolve(request.responseText) : reject(refusal(request.status, request.responseText)));
    request.onerror = () => reject(noAnswer('the connection broke off'));
    request.onabort = () => reject(signal.reason);
    signal.onabort = () => request.abort();
    request.send(body);
  });
}

// The upload of this file, with the parts that it has.
async function open(path, file) {
  const begun = begunAt(path);
  const found = isSameFile(begun, file) && await get('/uploads', { path, upload: begun.upload }).catch(unlessStatus(404));
  if (found) return { upload: begun.upload, parts: found.parts };
  await discard(path);
  const { upload } = await call('POST', '/uploads', { query: { path, type: file.type } });
  stored((all) => all.setItem(keyOf(path), JSON.stringify({ path, upload, bytes: file.size, changed: file.lastModified })));
  return { upload, parts: [] };
}

// Only avoids sending in vain; the completion checks again.
async function mustBeNew(path) {
  const there = await get('/stat', { path }).catch(() => null);
  if (there) throw new Refused(409, { code: 'exists', message: `${path} exists` });
}

export async function transfer({ path, file, replace }, signal, onsent) {
  const large = file.size > partBytesMin;
  if (large && !replace) await mustBeNew(path);
  const opened = large && parent(path) !== '/' && await open(path, file).catch(unlessStatus(409));  // 409: not in a bucket
  if (!opened) return put(fileAddress(path), file, { signal, onsent, onlyNew: !replace });
  const { upload, parts } = opened;
  const partBytes = Math.max(partBytesMin, Math.ceil(file.size / partsMax));
  const etags = [];
  for (let at = 0; at < file.size; at += partBytes) {
    const [part, piece] = [etags.length + 1, file.slice(at, at + partBytes)];
    const address = `/api/v1/uploads?path=${encodeURIComponent(path)}&upload=${encodeURIComponent(upload)}&part=${part}`;
    const { etag } = parts.find((sent) => sent.part === part && sent.bytes === piece.size)
      || JSON.parse(await put(address, piece, { signal, onsent: (bytes) => onsent(at + bytes) }));
    etags.push(etag);
  }
  signal.throwIfAborted();
  await call('POST', '/uploads/complete', { query: { path, upload }, body: { etags, replace } });
  return stored((all) => all.removeItem(keyOf(path)));
}
