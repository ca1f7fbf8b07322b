// Elements, icons and buttons. Strings always become text nodes, never markup.

// False, null, 0 and '' are left out, so `count && element` works. Give numbers as strings.
const present = (children) => children.flat(9).filter((child) => child);

// h('a', {href: '/', class: 'quiet', onclick: f}, 'text', element, null)
export function h(name, properties, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(properties || {})) {
    if (value === undefined || value === null || value === false) continue;
    if (key.startsWith('on')) element.addEventListener(key.slice(2), value);
    else if (key === 'value') element.value = value;
    else element.setAttribute(key, value === true ? '' : value);
  }
  element.append(...present(children));
  return element;
}

export const fill = (container, ...children) => container.replaceChildren(...present(children));

// For content that is polled: unchanged content keeps its selected text and is not announced again.
export function update(container, ...children) {
  const next = [...h('div', {}, children).childNodes];
  const same = next.length === container.childNodes.length && next.every((node, i) => node.isEqualNode(container.childNodes[i]));
  if (!same) container.replaceChildren(...next);
}

const sheet = 'M3.5 1.5h6l3 3v10h-9z';
const icons = {
  folder: 'M1.5 4.5v8h13v-7h-6l-1.5-2h-4.5a1 1 0 0 0-1 1z',
  file: `${sheet}M9.5 1.5v3h3`,
  text: `${sheet}M6 7h4M6 9.5h4M6 12h2`,
  pdf: `${sheet}M6.5 12V7h1.8a1.5 1.5 0 0 1 0 3H6.5`,
  image: 'M2 2.5h12v11H2zM2 11l3.5-3.5 4 4 2-2L14 12M10.5 5.7v.1',
  video: 'M1.5 3h13v10h-13zM6.5 5.8v4.4L10.2 8z',
  audio: 'M6 12V3.5l7-1.5v8.5M6 12a1.8 1.8 0 1 1 0-.1M13 10.5a1.8 1.8 0 1 1 0-.1',
  archive: 'M2 3h12v3H2zM3 6v7.5h10V6M6.5 8.5h3',
  up: 'M8 13V3M4 7l4-4 4 4',
  down: 'M8 3v10M4 9l4 4 4-4',
  add: 'M8 3v10M3 8h10',
  download: 'M8 2v9M4 7l4 4 4-4M2.5 14h11',
  rename: 'M2.5 13.5l1-3.5 7.5-7.5 2.5 2.5-7.5 7.5z',
  move: 'M2 8h9M7.5 4.5L11 8l-3.5 3.5M14 3v10',
  share: 'M6.5 9.5l3-3M7 4.5l1.5-1.5a3 3 0 0 1 4.5 4.5l-1.5 1.5M9 11.5l-1.5 1.5a3 3 0 0 1-4.5-4.5l1.5-1.5',
  remove: 'M3 4.5h10M6 4.5v-2h4v2M4.5 4.5l.5 9h6l.5-9',
  back: 'M6 3L2.5 6.5 6 10M2.5 6.5h7a4 4 0 0 1 0 7h-3',
  refresh: 'M13.5 2.5v3.5H10M13.2 6A5.5 5.5 0 1 0 13.4 9',
  lock: 'M3.5 7h9v7h-9zM5.5 7V4.5a2.5 2.5 0 0 1 5 0V7',
  close: 'M4 4l8 8M12 4l-8 8',
  fine: 'M3.5 8.5l3 3 6-7',
  soon: 'M8 2.5l6 11H2zM8 7v3M8 11.7v.3',
  now: 'M5 1.5h6L14.5 5v6L11 14.5H5L1.5 11V5zM8 4.5v4.5M8 11v.3',
  unknown: 'M5.5 6a2.5 2.5 0 1 1 3.7 2.2C8.4 8.6 8 9 8 10M8 12.7v.3',
};

export function svg(name, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}

export const icon = (name) =>
  svg('svg', { viewBox: '0 0 16 16', class: `icon ${name}`, 'aria-hidden': 'true' }, svg('path', { d: icons[name] }));

export function button(text, onclick, { icon: iconName, ...properties } = {}) {
  return h('button', { type: 'button', onclick, ...properties }, iconName && icon(iconName), h('span', {}, text));
}

export const iconButton = (name, label, onclick) =>
  h('button', { type: 'button', class: 'plain', 'aria-label': label, title: label, onclick }, icon(name));

export const link = (text, href) => h('a', { class: 'button', href }, text);
export const actions = (...buttons) => h('div', { class: 'row actions' }, buttons);
export const quiet = (...text) => h('p', { class: 'quiet' }, text);
export const state = (signal, text) => h('span', { class: `is ${signal}` }, icon(signal), text);
export const fact = (name, ...value) => h('div', {}, h('dt', {}, name), h('dd', {}, value));
export const heading = (text, ...buttons) => h('div', { class: 'row actions' }, h('h2', { class: 'wide' }, text), buttons);
export const rowButton = (verb, thing, onclick) => button(`${verb}…`, onclick, { class: 'plain', 'aria-label': `${verb} ${thing}` });
export const pageTitle = (text) => h('h1', { class: 'unseen' }, text);

// A table whose rows are [name, ...cells]. A column without a title holds buttons. On a phone each
// row becomes a block, in which the cells carry their titles.
export const records = (label, titles, rows) => h('table', { class: 'records', 'aria-label': label },
  h('thead', {}, h('tr', {}, titles.map((title) => h('th', { scope: 'col' }, title || h('span', { class: 'unseen' }, 'Actions'))))),
  h('tbody', {}, rows.map(([name, ...cells]) => h('tr', {}, h('th', { scope: 'row' }, name),
    cells.map((cell, i) => h('td', titles[i + 1] ? { 'data-title': titles[i + 1] } : { class: 'buttons' }, cell))))));

// A name in a right-to-left script must not reorder the sentence around it.
export const named = (name) => h('bdi', {}, name);

// Shows `text` only if the work takes longer than a third of a second.
export async function waiting(container, text, work) {
  const timer = setTimeout(() => fill(container, quiet(text)), 350);
  try {
    return await work;
  } finally {
    clearTimeout(timer);
  }
}
