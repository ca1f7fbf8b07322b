// The frame: who is logged in, the places, the sentence about the data's safety. The address names
// the place and what is in it: #/files/photos?select=dog.jpg

import { button, call, cluster, command, complain, events, field, get, h, icon, look, safety, who } from './common.js';
import { Activity } from './activity.js';
import { Cluster } from './cluster.js';
import { Files } from './files.js';
import { measure } from './traffic.js';
import { Trash } from './trash.js';
import { Users } from './users.js';

const every = 3000;
const places = { files: ['Files', Files], cluster: ['Cluster', Cluster], users: ['Users', Users], activity: ['Activity', Activity], trash: ['Trash', Trash] };
const shown = ['files', 'cluster', 'users', 'activity'];
let current = null;
let timer = null;

const safe = h('a', { class: 'safety', href: '#/cluster', role: 'status' });
const place = h('main', { id: 'place', tabindex: '-1' });
const links = shown.map((name) => h('a', { href: `#/${name}` }, places[name][0]));

function showSafety() {
  const [shape, text] = safety();
  if (safe.textContent === text) return;
  safe.replaceChildren(shape ? icon(shape) : '', h('span', {}, text));
}

function go() {
  const [path, query] = location.hash.slice(1).split('?');
  const [, name, ...rest] = path.split('/');
  const chosen = places[name] ? name : 'files';
  let below = '';
  try {
    below = rest.map((part) => `/${decodeURIComponent(part)}`).join('');
  } catch { /* not an address of this page: its beginning is */ }
  current?.end();
  const [title, Place] = places[chosen];
  links.forEach((link, i) => link.toggleAttribute('aria-current', shown[i] === chosen || (chosen === 'trash' && i === 0)));
  document.title = `${below.slice(below.lastIndexOf('/') + 1) || title} – DogFS`;
  place.className = chosen;
  current = new Place(place, { path: below, query: new URLSearchParams(query) });
}

async function logOut() {
  await call('DELETE', '/session').catch(complain);
  logIn();
}

function watch() {
  look();
  if (who.admin) measure();
}

function start(session) {
  Object.assign(who, { name: session.name, admin: session.admin });
  document.querySelector('.frame')?.remove();
  document.querySelector('.login')?.remove();
  document.body.prepend(h('div', { class: 'frame' },
    h('header', {},
      h('a', { class: 'mark', href: '#/files', 'aria-label': 'DogFS' }, h('img', { src: '/-/icon.svg', alt: '' }), h('span', {}, 'DogFS')),
      h('nav', { 'aria-label': 'Places' }, links),
      button('Log out', logOut, { class: 'plain', title: `Logged in as ${session.name}` })),
    safe, place));
  for (const i of [1, 2]) links[i].hidden = !session.admin;  // others have no use for them
  showSafety();
  watch();
  clearInterval(timer);
  timer = setInterval(() => { if (!document.hidden) watch(); }, every);
  go();
}

function logIn() {
  clearInterval(timer);
  current?.end();
  current = null;
  if (document.querySelector('.login')) return;
  document.querySelector('.frame')?.remove();
  document.title = 'DogFS';
  const error = h('p', { class: 'error', role: 'alert' });
  const form = h('form', { class: 'login' },
    h('h1', {}, h('img', { src: '/-/icon.svg', alt: '' }), 'DogFS'),
    field('Access key', 'access_key', { required: true, autocomplete: 'username', autofocus: true }),
    field('Secret key', 'secret_key', { required: true, type: 'password', autocomplete: 'current-password' }),
    error, h('button', { type: 'submit', class: 'first' }, 'Log in'),
    h('p', { class: 'quiet' }, 'The gateway printed both when it was started for the first time. They are also in the file of its option --root-key; for a cluster on this machine:'),
    command('cat CLUSTER/gateway/root-key.json'));
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    error.textContent = '';
    try {
      start(await call('POST', '/session', { body: Object.fromEntries(new FormData(form)) }));
    } catch (refused) {
      error.textContent = `${refused.message}.`;
    }
  });
  document.body.prepend(form);
  form.querySelector('input').focus();
}

events.addEventListener('cluster', showSafety);
events.addEventListener('logged-out', logIn);
addEventListener('hashchange', () => { if (current) go(); });
document.addEventListener('visibilitychange', () => { if (!document.hidden && current) look(); });
addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.target.matches('input, select, textarea')) return;
  event.preventDefault();
  current?.focusSearch?.();
});

get('/session').then(start, (error) => { logIn(); if (error.status !== 401) complain(error); });
