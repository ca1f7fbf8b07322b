// Traffic: rates from the counters of the cluster, kept for an hour, and their charts.

import { count, duration, get, h, size, svg, tell } from './common.js';

const keptMs = 3600e3;
const pauseMs = 20e3;  // a longer time without answers is a gap in the lines
const points = [];  // {at, gap, loads, written, read, requests, errors, latency}
let before = null;
let asking = false;

export const rate = (bytes) => (bytes < 1000 ? '0 kB/s' : `${size(Math.round(bytes))}/s`);
const time = (ms) => (ms < 1000 ? `${Number(ms.toPrecision(2))} ms` : `${(ms / 1000).toFixed(1)} s`);
// Bytes a second, in and out; undefined if the server did not answer.
export const loadOf = (name) => points.at(-1)?.loads.get(name);

function between(then, now) {
  const seconds = (now.at - then.at) / 1000;
  const grown = (from, to, name) => Math.max(0, to[name] - from[name]);  // a restart begins at 0
  const point = { at: now.at, gap: now.at - then.at > pauseMs, loads: new Map(), written: 0, read: 0,
    requests: grown(then, now, 'requests'), errors: grown(then, now, 'errors') };
  for (const server of now.servers) {
    const was = then.servers.find(({ name }) => name === server.name);
    if (!was) continue;
    const [written, read] = ['received_bytes', 'sent_bytes'].map((name) => grown(was, server, name) / seconds);
    point.written += written;
    point.read += read;
    point.loads.set(server.name, written + read);
  }
  point.latency = point.requests ? grown(then, now, 'request_microseconds') / point.requests / 1000 : null;
  return point;
}

export async function measure() {
  if (asking) return;
  asking = true;
  const now = await get('/traffic').catch(() => null);  // the first sentence tells when nothing answers
  asking = false;
  if (!now) return;
  now.at = Date.now();
  if (before) points.push(between(before, now));
  before = now;
  while (points.length && now.at - points[0].at > keptMs) points.shift();
  tell('traffic');
}

function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 5, 10].find((step) => step * power >= value);
}

// `lines`: [name, member of a point]. The scale reaches from 0 to `least` or more.
function chart({ title, about, lines, words, least }) {
  const end = points.at(-1)?.at ?? 0;
  const span = Math.max(60e3, end - (points[0]?.at ?? 0));
  const top = roundUp(Math.max(least, ...lines.flatMap(([, key]) => points.map((point) => point[key]))));
  const path = (key) => points.map((point, i) => {
    if (point[key] === null) return '';
    const begins = i === 0 || point.gap || points[i - 1][key] === null;
    return `${begins ? 'M' : 'L'}${(100 - 100 * (end - point.at) / span).toFixed(2)} ${(100 - 100 * point[key] / top).toFixed(2)}h.01`;
  }).join('');
  const latest = (key) => points.at(-1)?.[key] ?? null;
  return h('figure', { class: 'chart', 'aria-label': title },
    h('figcaption', {}, h('h3', {}, title), h('p', { class: 'quiet' }, about)),
    h('span', { class: 'scale' }, words(top)),
    svg('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': 'true' },
      ...lines.map(([, key]) => svg('path', { class: key, d: path(key) }))),
    h('ul', {}, [...lines].sort(([, a], [, b]) => latest(b) - latest(a)).map(([name, key]) =>
      h('li', { class: key }, name, h('span', { class: 'figure strong' }, latest(key) === null ? 'idle' : words(latest(key)))))),
    h('span', { class: 'scale' }, h('span', {}, `${duration(span / 1000)} ago`), h('span', {}, 'now')));
}

export function charts() {
  const sum = (key) => points.reduce((all, point) => all + point[key], 0);
  return [
    chart({ title: 'Throughput', about: 'Of all chunk servers, with parity and repair.', lines: [['in', 'written'], ['out', 'read']], words: rate, least: 1e6 }),
    chart({ title: 'Latency', about: `Of ${count(sum('requests'), 'file request')} to this gateway; ${sum('errors') || 'none'} failed.`,
      lines: [['mean', 'latency']], words: time, least: 10 })];
}
