/** The Access view: permissions, clients and the audit log. */

import { get, getAll } from './api.js';
import { memberName, time } from './format.js';
import { NO_POLLING, useLive } from './live.js';
import { h } from './preact.js';
import { link } from './route.js';
import { Table } from './table.js';
import { Tokens } from './tokens.js';
import { AdminOnly, Badge, Loaded, Notice, Tabs, View } from './ui.js';

const TABS = [
  ['', 'You'],
  ['consumers', 'Consumers'],
  ['producers', 'Producers'],
  ['audit', 'Audit log'],
];

/** Tabs for the current principal and all tokens, consumers, producers and the audit log. */
export function Access({ tab = '' }) {
  return h(
    View,
    { title: 'Access' },
    h(Tabs, { label: 'Access', base: ['access'], tabs: TABS, current: tab }),
    tab === '' && h(CurrentPrincipal),
    tab === 'consumers' && h(Consumers),
    tab === 'producers' && h(Producers),
    tab === 'audit' && h(Audit),
  );
}

function CurrentPrincipal() {
  const live = useLive((signal) => get('/caller', {}, signal), [], NO_POLLING);
  return h(Loaded, { live }, (principal) =>
    principal.authentication === 'none'
      ? h(
          Notice,
          { tone: 'warning' },
          h('strong', null, 'Authentication is off.'),
          ' Anyone who can reach this server has full access. Start it with ',
          h('kbd', null, '--token-file'),
          ' to require a token.',
        )
      : [h('p', null, 'Signed in as ', h('strong', null, principal.name), `. Permissions: ${principal.permissions.join(', ')}`), h(Tokens)],
  );
}

function Consumers() {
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
      empty: 'No consumers yet.',
    }),
  );
}

function Producers() {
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

function Audit() {
  const live = useLive((signal) => getAll('/audit', 'entries', {}, signal), []);
  const columns = [
    { name: 'time', value: (entry) => entry.time, format: time },
    { name: 'caller', title: 'principal', value: (entry) => entry.caller },
    { name: 'operation', value: (entry) => (entry.operation === 'request' ? `${entry.method} ${entry.path}` : entry.operation) },
    { name: 'resource', value: (entry) => entry.resource },
    { name: 'cluster', isMinor: true, value: (entry) => entry.cluster },
    {
      name: 'fields',
      isMinor: true,
      value: (entry) =>
        Object.entries(entry.fields)
          .map(([name, value]) => `${name}=${value}`)
          .join(' '),
    },
    { name: 'outcome', value: (entry) => (entry.error ? `${entry.outcome}: ${entry.error}` : entry.outcome) },
  ];
  return h(AdminOnly, { live }, ({ entries }) =>
    h(Table, {
      label: 'Audit log',
      columns,
      rows: entries,
      keyOf: (entry) => JSON.stringify(entry),
      defaultSort: '-time',
      empty: 'No changes since the server started.',
    }),
  );
}
