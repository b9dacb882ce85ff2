/** The usage of a cluster's limits on replicated state. */

import { get } from './api.js';
import { bytes, number } from './format.js';
import { useLive } from './live.js';
import { h } from './preact.js';
import { Rows } from './table.js';
import { Section } from './ui.js';

/** A limit is listed once this much of it is used. */
const LISTED_FRACTION = 0.5;

const COLUMNS = [
  { name: 'kind', value: (row) => nameOf(row.kind) },
  { name: 'used', isNumber: true, value: (row) => amount(row, row.usage.used) },
  { name: 'limit', isNumber: true, value: (row) => amount(row, row.usage.limit) },
  {
    name: 'holders',
    title: 'Largest holders',
    isMinor: true,
    value: (row) => row.largest_holders.map(({ name, used }) => `${name} (${amount(row, used)})`).join(', '),
  },
];

function nameOf(kind) {
  return kind.replaceAll('_', ' ').replace('http', 'HTTP').replace('kafka', 'Kafka');
}

function amount(row, value) {
  return row.usage.unit === 'bytes' ? bytes(value) : number(value);
}

/** Returns, for each kind that is in use, the entry of the Raft group that uses the most. */
function fullestByKind(limits) {
  const fullest = new Map();
  for (const row of limits) {
    if (row.usage.used > (fullest.get(row.kind)?.usage.used ?? 0)) {
      fullest.set(row.kind, row);
    }
  }
  return [...fullest.values()];
}

/** Shows the limits that a cluster has half used. Usually there are none. */
export function Limits({ cluster }) {
  const live = useLive((signal) => get('/limits', { cluster }, signal), [cluster], 30_000);
  const rows = fullestByKind(live.value?.limits ?? []).filter(({ usage }) => usage.used >= LISTED_FRACTION * usage.limit);
  const isIncomplete = Boolean(live.problem) || live.value?.unavailable_raft_groups.length > 0;
  return (
    (rows.length > 0 || isIncomplete) &&
    h(
      Section,
      { title: 'Limits' },
      h(
        'p',
        { class: 'hint' },
        isIncomplete ? 'Some Raft groups did not report their usage.' : 'Sizes are those of the fullest data group.',
      ),
      rows.length > 0 && h(Rows, { label: 'Limits', columns: COLUMNS, rows, keyOf: (row) => row.kind }),
    )
  );
}
