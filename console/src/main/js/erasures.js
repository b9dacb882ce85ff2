/** Erases the events of a key, and shows the erasures of a topic. The key is sent only in a request's body. */

import { getAll, pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { number } from './format.js';
import { useLive } from './live.js';
import { h } from './preact.js';
import { Table } from './table.js';
import { Badge, Loaded, Notice, RelativeTime, Section } from './ui.js';

const REASONS = {
  open_transaction: 'a transaction is open',
  bucket_unavailable: 'the bucket is unavailable',
  disk_full: 'the disk is full',
  corrupt_batch: 'a batch is corrupt',
  too_many_segments: 'the topic has too many segments',
  interrupted: 'its leader or segments have just changed',
  no_leader: 'it has no leader',
};

const OTHER_ENCODINGS =
  'An erasure is partial: events remain whose keys have another encoding. They may be the same keys: erase each stored form in Base64.';

const COLUMNS = [
  {
    name: 'requested',
    value: (erasure) => Date.parse(erasure.requested_at),
    show: (erasure) => h(RelativeTime, { at: erasure.requested_at }),
  },
  { name: 'state', value: (erasure) => erasure.state, show: (erasure) => h(StateBadge, { erasure }) },
  { name: 'keys', isMinor: true, isNumber: true, value: (erasure) => erasure.key_count, format: number },
  { name: 'erased', title: 'erased events', isNumber: true, value: (erasure) => erasure.erased_events, format: number },
  { name: 'jobs', title: 'cancelled jobs', isMinor: true, isNumber: true, value: (erasure) => erasure.cancelled_jobs, format: number },
  {
    name: 'remaining',
    title: 'offsets to examine',
    isMinor: true,
    isNumber: true,
    value: (erasure) => erasure.remaining_offsets,
    format: number,
  },
  { name: 'id', isMinor: true, value: (erasure) => erasure.id, show: (erasure) => h('code', null, erasure.id) },
];

/** @param {{erasure: !ErasureDocument}} properties */
function StateBadge({ erasure }) {
  if (erasure.state === 'completed' && erasure.erased_events === 0) {
    return h(Badge, { tone: 'idle', text: 'Nothing found' });
  }
  if (erasure.state !== 'running') {
    return h(Badge, erasure.state === 'completed' ? { tone: 'good', text: 'Completed' } : { tone: 'warning', text: 'Partial' });
  }
  return h(Badge, erasure.waiting.length > 0 ? { tone: 'warning', text: 'Waiting' } : { tone: 'active', text: 'Running' });
}

/** Returns a sentence for each partition that holds up some erasure. */
function waitsOf(erasures) {
  const describe = ({ partition, reason }) => `Partition ${partition} is waiting, because ${REASONS[reason] ?? reason}.`;
  return [...new Set(erasures.flatMap((erasure) => erasure.waiting.map(describe)))];
}

/** The erasures of a topic, with a button that starts one. */
export function Erasures({ cluster, topic }) {
  const live = useLive((signal) => getAll(pathOf('topic', topic, 'erasures'), 'erasures', { cluster }, signal), [cluster, topic], 2000);
  const commands = useCommands(live.reload);
  const erase = eraseCommand(cluster, topic, { key: '', encoding: 'Text' }, () => '');
  return [
    h(
      Section,
      { title: 'Erasures by key', actions: commands.button('Erase a key', erase, { class: 'danger' }) },
      h(
        'p',
        { class: 'muted' },
        'Experimental. Once an erasure is completed, no read returns the events. They leave the disks within the erasure deadline.',
      ),
      h(Loaded, { live }, ({ erasures }) => [
        waitsOf(erasures).map((text) => h(Notice, { key: text, tone: 'warning' }, text)),
        erasures.some((erasure) => erasure.state === 'partial') && h(Notice, { tone: 'warning' }, OTHER_ENCODINGS),
        h(Table, {
          label: 'Erasures',
          columns: COLUMNS,
          rows: erasures,
          keyOf: (erasure) => erasure.id,
          defaultSort: '-requested',
          empty: 'No recent erasures.',
        }),
      ]),
    ),
    commands.output,
  ];
}

/**
 * Returns the command that starts an erasure, after the user has seen its number of matches and typed the topic's name.
 *
 * @param {string} cluster
 * @param {string} topic
 * @param {{key: string, encoding: string}} values the initial key, and `Text` or `Base64`
 * @param {function(): ?} onStarted
 */
export function eraseCommand(cluster, topic, values, onStarted) {
  const request = (fields) => {
    const { key, encoding, ...guard } = { ...values, ...fields };
    return sendJson('POST', pathOf('topic', topic, 'erasures'), {
      cluster,
      [encoding === 'Base64' ? 'keys_base64' : 'keys']: [key],
      ...guard,
    });
  };
  const hint = 'Give a binary key, or one with a schema, as its stored bytes in Base64.';
  return {
    title: `Erase a key from ${topic}`,
    text: 'All existing events with this key will be erased from all partitions. This cannot be undone.',
    submitLabel: 'Count the events',
    confirmLabel: 'Erase events',
    kind: 'danger',
    name: topic,
    canForce: true,
    // A key that the user has not typed is fixed, so its events can be counted at once.
    fields: values.key
      ? []
      : [
          { name: 'key', label: 'Key to erase', input: { required: true } },
          { name: 'encoding', label: 'Encoding', input: { options: ['Text', 'Base64'], hint } },
        ],
    values,
    ...planned(request, onStarted),
  };
}
