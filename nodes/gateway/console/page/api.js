// Calls to /api/v1, the user who is logged in, and the events that modules send each other.

import { withQuery } from './paths.js';

export const user = { name: '', admin: false, root: false, temporary: false, actions: [] };
export const may = (action) => user.actions.includes(`admin:${action}`);
export const events = new EventTarget();
export const emit = (name, detail) => events.dispatchEvent(new CustomEvent(name, { detail }));

export class Refused extends Error {
  // Status 0: the gateway gave no answer.
  constructor(status, { code, message }) {
    super(message);
    this.status = status;
    this.code = code;
  }

  // The same request may succeed later.
  get temporary() { return this.status === 0 || this.status === 408 || (this.status >= 500 && this.status !== 501); }
}

export const noAnswer = (message = 'the gateway does not answer') => new Refused(0, { code: 'unavailable', message });

export function refusal(status, text) {
  try {
    return new Refused(status, JSON.parse(text).error);
  } catch {  // a proxy's own page
    return status === 502 || status === 503 || status === 504 ? noAnswer()
      : new Refused(status, { code: 'io', message: `the gateway answered with status ${status}` });
  }
}

export async function call(method, path, { query, body, signal } = {}) {
  let response;
  let text;
  try {
    response = await fetch(withQuery(`/api/v1${path}`, query), {
      method, signal,
      headers: { 'X-Dogfs-Console': '1', ...(body ? { 'Content-Type': 'application/json' } : {}) },
      body: body && JSON.stringify(body),
    });
    text = await response.text();
  } catch (error) {
    throw error.name === 'AbortError' ? error : noAnswer();
  }
  if (response.ok) return JSON.parse(text);
  if (response.status === 401 && !path.endsWith('/session')) emit('session-ended');
  throw refusal(response.status, text);
}
export const get = (path, query, signal) => call('GET', path, { query, signal });
export const post = (path, body) => call('POST', path, { body });
export const put = (path, body) => call('PUT', path, { body });
export const remove = (path, query) => call('DELETE', path, { query });

// For catch(): a refusal with this status gives undefined.
export const unlessStatus = (status) => (error) => { if (error.status !== status) throw error; };

// The pages of a listing.
export async function* pages(path, query, signal) {
  for (let page = { more: true }; page.more;) {
    page = await get(path, { ...query, after: page.last }, signal);
    yield page;
  }
}
