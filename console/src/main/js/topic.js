/** The topic view. */

import { get, pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { DeleteSection } from './delete.js';
import { deleteEventsCommand } from './disks.js';
import { Erasures } from './erasures.js';
import { Events } from './events.js';
import { Files } from './files.js';
import { bytes, duration, number, pluralize, retention, time } from './format.js';
import { NO_POLLING, useLive } from './live.js';
import { canOperate, useTopicPermissions } from './permissions.js';
import { h, useState } from './preact.js';
import { Problems } from './problems.js';
import { Produce } from './produce.js';
import { Readers } from './readers.js';
import { ReplicaStates } from './replicas.js';
import { link, navigate } from './route.js';
import { TopicSchema } from './schemas.js';
import { Table } from './table.js';
import { Traffic } from './traffic.js';
import { OpenTransactions } from './transactions.js';
import { Field, Form, LimitField, Loaded, Notice, PropertyCard, Section, Tabs, View } from './ui.js';

const TABS = [
  ['', 'Events'],
  ['readers', 'Readers'],
  ['produce', 'Publish'],
  ['files', 'Files'],
  ['partitions', 'Partitions'],
  ['schema', 'Schema'],
  ['erasures', 'Erasures'],
  ['settings', 'Settings'],
];

/** A topic with its events, its partitions and its settings. */
export function Topic({ cluster, name, tab = '' }) {
  const { canProduce, canErase, isLoading } = useTopicPermissions(cluster, name);
  const hasErasures = canErase && name !== '__consumer_offsets';
  const tabs = TABS.filter(([path]) => (path !== 'produce' || canProduce) && (path !== 'erasures' || hasErasures));
  return h(
    View,
    {
      title: name,
      actions: [tab === '' && h(StorageSummary, { cluster, name }), h('a', { href: link(['cluster', cluster]) }, `Cluster ${cluster}`)],
    },
    h(Problems, { cluster, type: 'topic', name }),
    h(OpenTransactions, { cluster, topic: name }),
    !isLoading && h(Tabs, { label: `Topic ${name}`, base: ['topic', cluster, name], tabs, current: tab }),
    tab === '' && h(Events, { cluster, topic: name }),
    tab === 'readers' && h(Readers, { cluster, topic: name }),
    tab === 'produce' && canProduce && h(Produce, { cluster, topic: name }),
    tab === 'files' && h(Files, { cluster, topic: name }),
    tab === 'partitions' && [
      h(Partitions, { key: 'partitions', cluster, name }),
      h(Traffic, { key: 'traffic', query: { cluster, topic: name } }),
    ],
    tab === 'schema' && h(TopicSchema, { cluster, name }),
    tab === 'erasures' && hasErasures && h(Erasures, { cluster, topic: name }),
    tab === 'settings' && h(Settings, { cluster, name }),
  );
}

/** The size and retention of a topic. If the request fails, the event list shows the error. */
function StorageSummary({ cluster, name }) {
  const topic = useLive((signal) => get(pathOf('topic', name), { cluster }, signal), [], 30_000).value;
  const size = topic?.partition_details.reduce((sum, partition) => sum + sizeOf(partition), 0);
  const offloaded = topic?.partition_details.reduce((sum, partition) => sum + remoteSizeOf(partition), 0);
  const unavailable = topic?.partition_details
    .flatMap((partition) => partition.unavailable ?? [])
    .reduce((sum, range) => sum + range.last_offset - range.first_offset + 1, 0);
  const damage = unavailable ? `, ${pluralize(unavailable, 'event')} unavailable` : '';
  const ids = topic?.id_bytes ? ` and ${bytes(topic.id_bytes)} of ids` : '';
  const stored = topic && bytes(size) + (offloaded ? ` (${bytes(offloaded)} offloaded${damage})` : '') + ids;
  return (
    topic &&
    h('span', { class: 'muted minor' }, `${stored} in ${pluralize(topic.partitions, 'partition')} · Retention: ${retentionOf(topic)} ·`)
  );
}

function columnsOf(cluster, topic) {
  return [
    {
      name: 'partition',
      value: (partition) => partition.partition,
      show: (partition) => h('a', { href: link(['topic', cluster, topic], { partition: partition.partition }) }, partition.partition),
    },
    {
      name: 'leader',
      isMinor: true,
      value: (partition) => partition.leader ?? -1,
      show: (partition) => partition.leader ?? h('strong', { class: 'failed' }, 'none'),
    },
    {
      name: 'replicas',
      title: 'replicas, by broker',
      value: (partition) => Math.max(...partition.replica_states.map(({ lag }) => lag ?? Infinity)),
      show: (partition) => h(ReplicaStates, { replicas: partition.replica_states }),
    },
    { name: 'start', isMinor: true, isNumber: true, value: (partition) => partition.start_offset, format: number },
    { name: 'end', isNumber: true, value: (partition) => partition.end_offset, format: number },
    { name: 'size', isMinor: true, isNumber: true, value: sizeOf, format: bytes },
    { name: 'ids', isMinor: true, isNumber: true, value: idSizeOf, format: bytes },
  ];
}

function remoteSizeOf(partition) {
  return Math.max(0, ...partition.replica_details.map((replica) => replica.remote_bytes));
}

function idSizeOf(partition) {
  return Math.max(0, ...partition.replica_details.map((replica) => replica.id_bytes ?? 0));
}

function sizeOf(partition) {
  return Math.max(0, ...partition.replica_details.map((replica) => replica.size_bytes));
}

function Partitions({ cluster, name }) {
  const live = useLive((signal) => get(pathOf('topic', name), { cluster }, signal), [cluster, name], 2000);
  return h(Loaded, { live }, ({ partition_details: partitions }) =>
    h(Table, {
      label: 'Partitions',
      columns: columnsOf(cluster, name),
      rows: partitions,
      keyOf: (partition) => partition.partition,
      defaultSort: 'partition',
    }),
  );
}

function Settings({ cluster, name }) {
  const live = useLive((signal) => get(pathOf('topic', name), { cluster }, signal), [cluster, name], NO_POLLING);
  const commands = useCommands(live.reload);
  const deleteButton = (topic) =>
    topic.cleanup_policy !== 'compact' &&
    commands.button('Delete events', () => deleteEventsCommand(cluster, name), { class: 'plain link' });
  return h(Loaded, { live }, (topic) => [
    commands.output,
    topic.retention_note && h(Notice, { tone: 'warning' }, topic.retention_note),
    h(
      'div',
      { class: 'columns' },
      !topic.internal &&
        canOperate() &&
        h(
          Section,
          { title: 'Storage', actions: deleteButton(topic) },
          h('div', { class: 'card' }, h(SettingsForm, { cluster, topic, commands })),
        ),
      h(Section, { title: 'Details' }, h(PropertyCard, { items: propertiesOf(topic) })),
    ),
    !topic.internal && canOperate() && h(DeleteTopic, { cluster, topic }),
  ]);
}

function retentionOf(topic) {
  if (topic.cleanup_policy === 'none') {
    return 'unlimited';
  }
  return topic.cleanup_policy === 'compact'
    ? 'latest event of each key'
    : `${retention(topic.retention_ms)}${topic.cleanup_policy === 'delete' ? '' : ', compacted'}`;
}

function idWindowOf(topic) {
  const configured = duration(topic.min_id_window_ms);
  const isGrowing = topic.id_window_ms !== null && topic.id_window_ms < topic.min_id_window_ms;
  return isGrowing ? `${duration(topic.id_window_ms)} now, growing to ${configured}` : configured;
}

function propertiesOf(topic) {
  return [
    ['Id', h('code', null, topic.topic_id)],
    ['Created', time(topic.created_at)],
    ['Retention', retentionOf(topic)],
    ['Deduplication window', idWindowOf(topic)],
    ['Maximum event size', bytes(topic.max_record_bytes)],
    ['Segment size', bytes(topic.segment_bytes)],
    ['Timestamp type', topic.timestamp_type === 'log_append_time' ? 'Log append time' : 'Producer timestamp'],
    topic.replication_factor && ['Declared replication factor', topic.replication_factor],
    ...Object.entries(topic.configs ?? {}),
  ];
}

/** Returns the `configs` field that turns the stored settings into the given `name=value` lines. */
function configChanges(stored, text) {
  const changes = new Map(Object.keys(stored).map((name) => [name, null]));
  for (const line of text.split('\n').filter((candidate) => candidate.trim() !== '')) {
    const separator = line.indexOf('=');
    if (separator < 0) {
      throw new Error(`Expected name=value, but found "${line}".`);
    }
    changes.set(line.slice(0, separator).trim(), line.slice(separator + 1).trim());
  }
  return Object.fromEntries([...changes].filter(([name, value]) => value !== stored[name]));
}

function SettingsForm({ cluster, topic, commands }) {
  const configs = topic.configs ?? {};
  const configLines = Object.entries(configs).map(([name, value]) => `${name}=${value}`);
  const before = {
    retention_hours: String(topic.retention_ms === -1 ? -1 : topic.retention_ms / 3_600_000),
    retention_bytes: String(topic.retention_bytes),
    compression: topic.compression,
    partitions: String(topic.partitions),
    configs: configLines.join('\n'),
  };
  // Only edits are state, because saving one field can change another: retention.ms and the retention in hours are one setting.
  const [edits, setEdits] = useState({});
  const fields = { ...before, ...edits };
  const set = (name) => (value) => setEdits({ ...edits, [name]: value });
  const changed = Object.entries(fields).filter(([name, value]) => value !== before[name]);
  const saveCommand = async () => {
    const parsers = { compression: String, configs: (text) => configChanges(configs, text) };
    const values = Object.fromEntries(changed.map(([name, value]) => [name, (parsers[name] ?? Number)(value)]));
    return {
      title: `Change the settings of ${topic.name}`,
      submitLabel: 'Save anyway',
      kind: 'danger',
      name: topic.name,
      routineKinds: [],
      ...planned(
        (guard) => sendJson('PATCH', pathOf('topic', topic.name), { cluster, ...values, ...guard }),
        () => setEdits({}),
      ),
    };
  };
  return h(
    Form,
    { submitLabel: 'Save', run: () => commands.start(saveCommand), state: commands.progress, isDisabled: changed.length === 0 },
    h(LimitField, {
      label: 'Retention in hours',
      unlimited: 'No time limit',
      step: 'any',
      required: true,
      hint: 'Events are deleted a segment at a time, once its newest event is this old.',
      value: fields.retention_hours,
      onInput: set('retention_hours'),
    }),
    h(LimitField, {
      label: 'Retention in bytes per partition',
      unlimited: 'No size limit',
      required: true,
      value: fields.retention_bytes,
      onInput: set('retention_bytes'),
    }),
    h(Field, {
      label: 'Compression on disk',
      options: ['none', 'gzip', 'snappy', 'lz4', 'zstd'],
      value: fields.compression,
      onInput: set('compression'),
    }),
    h(Field, {
      label: 'Partitions',
      type: 'number',
      min: topic.partitions,
      max: 1000,
      required: true,
      hint: 'The count can only be increased. This changes the mapping of keys to partitions.',
      value: fields.partitions,
      onInput: set('partitions'),
    }),
    h(Field, {
      label: 'Kafka settings',
      rows: 4,
      placeholder: 'segment.ms=3600000',
      hint: 'One name=value per line. Removing a line restores the default.',
      value: fields.configs,
      onInput: set('configs'),
    }),
  );
}

function DeleteTopic({ cluster, topic: { name } }) {
  return h(DeleteSection, {
    noun: 'topic',
    name,
    path: pathOf('topic', name),
    cluster,
    summary: 'Deleting a topic deletes its events on all brokers, and the committed offsets for it.',
    canForce: true,
    onDeleted: () => navigate(['topics'], { cluster }),
  });
}
