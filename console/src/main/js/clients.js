/** The lists of all consumers and of all registered producers. */

import { getAll } from './api.js';
import { memberName, time } from './format.js';
import { useLive } from './live.js';
import { noneYet } from './permissions.js';
import { h } from './preact.js';
import { link } from './route.js';
import { Table } from './table.js';
import { AdminOnly, Badge, View } from './ui.js';

/** The view of the consumers of all groups. */
export function Consumers() {
  return h(View, { title: 'Consumers' }, h(ConsumerList));
}

/** The view of the registered producers. */
export function Producers() {
  return h(View, { title: 'Producers' }, h(ProducerList));
}

function ConsumerList() {
  const live = useLive((signal) => getAll('/consumer', 'consumers', {}, signal), []);
  const columns = [
    { name: 'consumer', value: memberName },
    {
      name: 'group',
      value: (consumer) => consumer.group,
      show: (consumer) => h('a', { href: link(['group', consumer.cluster, consumer.group]) }, consumer.group),
    },
    { name: 'cluster', isMinor: true, value: (consumer) => consumer.cluster },
    {
      name: 'state',
      value: (consumer) => (consumer.active ? 'active' : 'inactive'),
      show: (consumer) => h(Badge, consumer.active ? { tone: 'good', text: 'active' } : { tone: 'idle', text: 'inactive' }),
    },
    { name: 'seen', isMinor: true, title: 'last seen', value: (consumer) => Date.parse(consumer.last_seen_at), format: time },
    { name: 'client', isMinor: true, value: (consumer) => `${consumer.protocol === 'ottla' ? 'HTTP' : 'Kafka'} ${consumer.address ?? ''}` },
    { name: 'owner', isMinor: true, value: (consumer) => consumer.owner ?? '' },
    { name: 'partitions', isMinor: true, isNumber: true, value: (consumer) => consumer.partitions },
    { name: 'topics', isMinor: true, value: (consumer) => consumer.topics.join(', ') },
  ];
  return h(AdminOnly, { live }, ({ consumers }) =>
    h(Table, {
      label: 'Consumers',
      columns,
      rows: consumers,
      keyOf: (consumer) => `${consumer.cluster}/${consumer.group}/${consumer.member_id}`,
      defaultSort: '-seen',
      search: (consumer) =>
        `${consumer.member_id} ${consumer.group} ${consumer.client_id ?? ''} ${consumer.address ?? ''} ${consumer.topics.join(' ')}`,
      empty: noneYet('consumers'),
    }),
  );
}

function ProducerList() {
  const live = useLive((signal) => getAll('/producer', 'producers', {}, signal), []);
  const columns = [
    { name: 'id', value: (producer) => producer.producer_id },
    { name: 'name', value: (producer) => producer.name },
    { name: 'cluster', value: (producer) => producer.cluster },
    { name: 'owner', isMinor: true, value: (producer) => producer.owner },
    { name: 'registered', isMinor: true, value: (producer) => producer.created_at, format: time },
  ];
  return h(AdminOnly, { live }, ({ producers }) =>
    h(Table, {
      label: 'Producers',
      columns,
      rows: producers,
      keyOf: (producer) => producer.producer_id,
      empty: 'No registered producers. Only idempotent producers are listed.',
    }),
  );
}
