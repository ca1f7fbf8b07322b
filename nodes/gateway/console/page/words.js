// Numbers, times and sentences as people say them.

import { h } from './dom.js';

export const number = (value) => value.toLocaleString('en');
export const count = (value, one, many = `${one}s`) => `${number(value)} ${value === 1 ? one : many}`;
// A server's name, such as meta-1, keeps its spelling.
export const sentence = (text) => (/^\S*-\d/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1)) + (/[.!?]$/.test(text) ? '' : '.');

// In powers of 1024, as the command line counts.
export function size(bytes) {
  const units = ['KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];
  if (bytes < 1024) return count(bytes, 'byte');
  let unit = 0;
  let value = bytes / 1024;
  for (; value >= 1023.5 && unit + 1 < units.length; ++unit) value /= 1024;
  return `${value.toFixed(value < 9.95 ? 1 : 0)} ${units[unit]}`;
}

export function duration(seconds) {
  if (seconds < 120) return count(Math.max(1, Math.round(seconds)), 'second');
  if (seconds < 7200) return count(Math.round(seconds / 60), 'minute');
  if (seconds < 172800) return count(Math.round(seconds / 3600), 'hour');
  return count(Math.round(seconds / 86400), 'day');
}

const timeIn = (timeStyle) => {
  const format = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle });
  return (text) => h('time', { datetime: text, title: text }, format.format(new Date(text)));
};
export const date = timeIn('short');
export const exactDate = timeIn('medium');
// "3 days ago", "in 2 hours"
export function relative(text) {
  const seconds = (new Date(text) - Date.now()) / 1000;
  return h('time', { datetime: text, title: text }, seconds > 0 ? `in ${duration(seconds)}` : seconds > -120 ? 'just now' : `${duration(-seconds)} ago`);
}
export const clock = (time) => time.toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit' });

// "DSC_2" comes before "DSC_10".
export const compareNames = new Intl.Collator('en', { numeric: true }).compare;
export const byName = (a, b) => compareNames(a.name, b.name);
