// Conversions: the directories whose stored files are getting another storage policy.

import { get, may, post } from '../api.js';
import { command, commandLine } from '../commands.js';
import { ask } from '../dialogs.js';
import { h, named, records, rowButton } from '../dom.js';
import { hasFinding } from '../status.js';
import { count, sentence, size } from '../words.js';

const rateWords = (rate) => (rate === undefined ? 'no limit' : rate === 0 ? 'paused' : `at most ${size(rate)}/s`);

const cancel = ({ path, policy }, changed) => ask({
  title: 'Cancel this conversion?', verb: 'Stop converting', line: () => commandLine('admin', 'conversions', '--cancel', path),
  fields: [h('p', {}, 'The converted files in ', named(path), ` keep ${policy}, and new files get it, too. The other files stay as they are.`)],
  act: () => post('/conversions/cancel', { path }).then(changed),
});

// Gives null if no conversion runs, or the user may not see conversions.
export const readConversions = async (signal) =>
  (hasFinding('CONVERTING') && may('SetStoragePolicy') ? get('/conversions', {}, signal).catch(() => null) : null);

export function conversionList({ conversions, blocks_left: blocks, bytes_left: bytes, obstacle }, changed) {
  const row = (conversion) => [named(conversion.path), conversion.policy, rateWords(conversion.bytes_per_second),
    rowButton('Cancel', `the conversion of ${conversion.path}`, () => cancel(conversion, changed))];
  return [h('h2', {}, 'Conversions'), records('Conversions', ['Directory', 'Storage policy', 'Rate', ''], conversions.map(row)),
    h('p', {}, `Left: ${size(bytes)} in ${count(blocks, 'block')}.`), obstacle && h('p', { class: 'error' }, sentence(`waiting: ${obstacle}`)),
    command('dogfs admin conversions')];
}
