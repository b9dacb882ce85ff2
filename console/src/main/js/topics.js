/** The topic list, for one cluster or all clusters. */

import { getAll, sendJson } from './api.js';
import { bytes, number, rate, retention } from './format.js';
import { NO_POLLING, useAction, useLive } from './live.js';
import { canOperate, noneYet } from './permissions.js';
import { h, useState } from './preact.js';
import { useQueueHealth, withQueueLag } from './queue-health.js';
import { link, navigate, useRoute } from './route.js';
import { clusterColumn, Rows, Table } from './table.js';
import { Dialog, Field, Form, LimitField, Loaded, QueryCheckbox, Section, useFields, View } from './ui.js';

const COMPRESSIONS = [{ value: '', label: 'Default' }, 'lz4', 'zstd', 'snappy', 'gzip', 'none'];
const CLEANUPS = [
  { value: 'delete', label: 'Delete events after the retention time' },
  { value: 'compact', label: 'Compact: keep the latest of each key' },
  { value: 'compact,delete', label: 'Both' },
];

/** The columns common to all topic lists. */
export const TOPIC_COLUMNS = [
  { name: 'name', value: (topic) => topic.name, show: (topic) => h('a', { href: link(['topic', topic.cluster, topic.name]) }, topic.name) },
  { name: 'in', title: 'published/s', isNumber: true, value: (topic) => topic.published_per_second, format: rate },
  { name: 'out', isMinor: true, title: 'read/s', isNumber: true, value: (topic) => topic.read_per_second, format: rate },
  { name: 'lag', isNumber: true, value: (topic) => topic.lag, format: number },
];

const DETAILS = [
  { name: 'events', title: 'events, at most', isMinor: true, isNumber: true, value: (topic) => topic.events, format: number },
  {
    name: 'size',
    isNumber: true,
    value: (topic) => (topic.id_bytes ? topic.size_bytes + topic.id_bytes : topic.size_bytes),
    format: bytes,
  },
  { name: 'partitions', isMinor: true, isNumber: true, value: (topic) => topic.partitions },
  {
    name: 'retention',
    isMinor: true,
    isNumber: true,
    value: (topic) => topic.retention_ms,
    show: (topic) =>
      topic.cleanup_policy === 'compact' ? 'compacted' : retention(topic.cleanup_policy === 'none' ? -1 : topic.retention_ms),
  },
];

/** Links to the topics that the user may use, but whose statistics they may not see. Renders nothing if there are none. */
export function OtherTopics({ topics }) {
  const columns = [TOPIC_COLUMNS[0], { name: 'cluster', value: (topic) => topic.cluster }];
  const keyOf = (topic) => `${topic.cluster}/${topic.name}`;
  return topics && h(Section, { title: 'Your topics' }, h(Rows, { label: 'Your topics', columns, rows: topics, keyOf }));
}

/** The list of topics. */
export function Topics() {
  const { query } = useRoute();
  const { cluster = '' } = query;
  const [isCreating, setCreating] = useState(false);
  const live = useLive((signal) => getAll('/topic', 'topics', { cluster, view: 'summary' }, signal), [cluster]);
  const queueHealth = useQueueHealth(cluster);
  return h(
    View,
    {
      title: cluster ? `Topics of ${cluster}` : 'Topics',
      actions: [
        h('a', { href: link(['producers']) }, 'All producers'),
        canOperate() && h('button', { type: 'button', class: 'main', onClick: () => setCreating(true) }, 'Create a topic'),
      ],
    },
    h(OtherTopics, { topics: live.value?.other_topics }),
    h(Loaded, { live }, ({ topics, other_topics: others }) => {
      if (others && topics.length === 0) {
        return null;
      }
      const shown = withQueueLag(topics, queueHealth.value).filter((topic) => !topic.internal || query.internal === 'true');
      return h(
        Table,
        {
          label: 'Topics',
          columns: [...TOPIC_COLUMNS, ...DETAILS, ...clusterColumn(shown)],
          rows: shown,
          keyOf: (topic) => topic.topic_id,
          defaultSort: 'name',
          search: (topic) => topic.name,
          empty: noneYet('topics'),
        },
        h(QueryCheckbox, { label: 'Internal topics', name: 'internal' }),
      );
    }),
    isCreating && h(CreateTopic, { cluster, onClose: () => setCreating(false) }),
  );
}

/** The dialog that creates a topic. If no cluster exists, the server creates one first. */
export function CreateTopic({ cluster, onClose }) {
  const clusters = useLive((signal) => getAll('/cluster', 'clusters', {}, signal), [], NO_POLLING).value?.clusters ?? [];
  const { fields, bind } = useFields({ name: '', cluster, partitions: '', retention_hours: '', compression: '', cleanup_policy: 'delete' });
  const [create, state] = useAction(async () => {
    const { partitions, retention_hours: hours, compression, ...texts } = fields;
    const topic = await sendJson('POST', '/topic', {
      ...texts,
      cluster: texts.cluster || clusters[0]?.name, // if the list has not loaded, the server uses its default cluster
      ...(compression && { compression }),
      ...(partitions && { partitions: Number(partitions) }),
      ...(hours && { retention_hours: Number(hours) }),
    });
    onClose();
    navigate(['topic', topic.cluster, topic.name, 'produce']);
  });
  return h(
    Dialog,
    { title: 'Create a topic', onClose },
    h(
      Form,
      { submitLabel: 'Create', run: create, state },
      h(Field, { label: 'Name', required: true, ...bind('name') }),
      clusters.length > 1 &&
        h(Field, {
          label: 'Cluster',
          options: clusters.map((each) => each.name),
          ...bind('cluster'),
          value: fields.cluster || clusters[0].name,
        }),
      h(Field, { label: 'Partitions', type: 'number', min: 1, max: 1000, placeholder: 'Default', ...bind('partitions') }),
      h(Field, { label: 'Cleanup policy', options: CLEANUPS, ...bind('cleanup_policy') }),
      fields.cleanup_policy !== 'compact' &&
        h(LimitField, {
          label: 'Retention in hours',
          unlimited: 'No time limit',
          step: 'any',
          placeholder: 'Default',
          ...bind('retention_hours'),
        }),
      h(Field, { label: 'Compression on disk', options: COMPRESSIONS, ...bind('compression') }),
    ),
  );
}
