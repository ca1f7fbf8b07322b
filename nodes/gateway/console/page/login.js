// The login page: with an access key, or at the identity provider, which sends the browser back to
// /?code=…&state=…

import { get, post } from './api.js';
import { command } from './commands.js';
import { field } from './dialogs.js';
import { button, fill, h, quiet } from './dom.js';
import { sentence } from './words.js';

const loginMs = 15000;
const placeKey = 'place before login';

// The session that this page has, or that the provider's answer in its address gives.
export function findSession() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has('state')) {
    return get('/session', {}, AbortSignal.timeout(loginMs)).catch((error) => Promise.reject(error.status !== 401 && error));
  }
  history.replaceState(null, '', `/${sessionStorage.getItem(placeKey) || ''}`);
  sessionStorage.removeItem(placeKey);
  return post('/sso/session', Object.fromEntries(answer));
}

async function goToProvider() {
  const { url } = await post('/sso/login');
  sessionStorage.setItem(placeKey, location.hash);
  location.assign(url);
}

export async function showLogin(problem, start) {
  const sso = await get('/sso', {}, AbortSignal.timeout(problem ? 1000 : loginMs)).catch(() => ({}));
  const error = h('p', { class: 'error', role: 'alert' }, problem && sentence(problem.message));
  const attempt = (work) => {
    error.textContent = '';
    const late = setTimeout(() => { error.textContent = 'The gateway does not answer.'; }, loginMs);
    work.catch((refused) => { error.textContent = sentence(refused.message); }).finally(() => clearTimeout(late));
  };
  const form = h('form', {},
    h('h1', {}, h('img', { src: '/-/icon.svg', alt: '' }), 'DogFS'),
    sso.enabled && [error, button(`Log in with ${sso.label || 'single sign-on'}`, () => attempt(goToProvider()), { class: 'first provider' }),
      h('p', { class: 'quiet or' }, 'or with an access key')],
    field('Access key', 'access_key', { required: true, autocomplete: 'username' }),
    field('Secret key', 'secret_key', { required: true, type: 'password', autocomplete: 'current-password' }),
    !sso.enabled && error, h('button', { type: 'submit', class: !sso.enabled && 'first' }, 'Log in'),
    !sso.enabled && [quiet('The gateway printed the root key at its first start, and keeps it in a file. For a cluster on this machine:'),
      command('find CLUSTER -name root-key.json -exec cat {} +')]);
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    attempt(post('/session', Object.fromEntries(new FormData(form))).then(start));
  });
  fill(document.body, h('main', { class: 'login' }, form));
  form.querySelector('button, input').focus();
}
