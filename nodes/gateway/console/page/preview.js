// The kinds of files, and their previews. The gateway serves previews with a harmless type.

import { fill, h, quiet } from './dom.js';
import { fileAddress } from './paths.js';

const textBytes = 20000;
const imageBytesMax = 50 << 20;
const kinds = {
  image: /\.(png|jpe?g|gif|webp|avif|bmp|ico)$/i,
  video: /\.(mp4|m4v|webm|mov|mkv|ogv)$/i,
  audio: /\.(mp3|m4a|wav|flac|ogg|oga|opus)$/i,
  pdf: /\.pdf$/i,
  archive: /\.(zip|tar|t?gz|bz2|xz|zst|7z|rar)$/i,
  text: /\.(txt|md|csv|tsv|json|xml|ya?ml|log|ini|conf|toml|html?|css|js|ts|py|sh|c|cc|cpp|h|hpp|rs|go|java|sql|svg)$/i,
};
export const kindOf = (name) => Object.keys(kinds).find((kind) => kinds[kind].test(name)) ?? 'file';

// The beginning of the file if that is text, whatever its name.
async function textOf(address, kind, signal) {
  const response = await fetch(address, { signal, headers: { Range: `bytes=0-${textBytes - 1}` } });
  if (!response.ok) return null;
  const text = new TextDecoder().decode(await response.arrayBuffer(), { stream: true });
  return text.includes('\0') || (kind !== 'text' && text.includes('\ufffd')) ? null : text;
}

export function preview(path, { name, bytes }, signal) {
  const box = h('div', { class: 'preview' });
  const [kind, src, label] = [kindOf(name), fileAddress(path, { preview: true }), `Preview of ${name}`];
  const onerror = () => fill(box, quiet('The browser cannot show this file.'));
  if (!bytes || kind === 'archive') return box;
  if (kind === 'image') {
    fill(box, bytes <= imageBytesMax && h('img', { src, alt: label, onerror }));
  } else if (kind === 'video' || kind === 'audio') {
    fill(box, h(kind, { src, controls: true, preload: 'metadata', 'aria-label': label, onerror }));
  } else if (kind === 'pdf') {
    fill(box, navigator.pdfViewerEnabled && h('iframe', { src: `${src}#toolbar=0&navpanes=0&view=FitH`, title: label }),
      h('a', { href: src, target: '_blank', rel: 'noopener' }, 'Open in a new tab'));
  } else {
    textOf(src, kind, signal).then((text) => fill(box, text && h('pre', { tabindex: '0', dir: 'auto', role: 'group', 'aria-label': label }, text)), () => {});
  }
  return box;
}
