// Paths in the cluster, and their addresses in the console and in the REST API.

export const join = (folder, name) => `${folder.replace(/\/$/, '')}/${name}`;
export const parent = (path) => path.slice(0, path.lastIndexOf('/')) || '/';
export const last = (path) => path.slice(path.lastIndexOf('/') + 1);
export const bucketOf = (path) => `/${path.split('/')[1]}`;
export const encoded = (path) => path.split('/').map(encodeURIComponent).join('/');

// A value of `query` may be a list; empty values are left out.
export function withQuery(address, query = {}) {
  const pairs = Object.entries(query).flatMap(([key, values]) => [values].flat()
    .filter((value) => value !== undefined && value !== '' && value !== false)
    .map((value) => `${key}=${encodeURIComponent(value)}`));
  return pairs.length ? `${address}?${pairs.join('&')}` : address;
}

export const fileAddress = (path, query) => withQuery(`/api/v1/files${encoded(path)}`, query);
export const placeOf = (folder, query) => withQuery(`#/files${folder === '/' ? '' : encoded(folder)}`, query);
