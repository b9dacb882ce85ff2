/** The first view. It says whether all is well, what flows, and who is behind. */

import { h, useState } from './preact.js';
import { Alerts, disksNow } from './alerts.js';
import { change, get, pathOf } from './api.js';
import { Durability } from './cluster.js';
import { bytes, counted, duration, number, rate } from './format.js';
import { GROUP_COLUMNS, byUrgency, statusOf } from './groups.js';
import { useAction, useLive } from './live.js';
import { mayOperate } from './rights.js';
import { go, link } from './route.js';
import { SetAside } from './set-aside.js';
import { Rows } from './table.js';
import { CreateTopic, TOPIC_COLUMNS } from './topics.js';
import { TotalTraffic } from './traffic.js';
import { Badge, Dialog, Facts, Field, Form, Limit, Loaded, Notice, Section, Stats, Verdict, View } from './ui.js';

/** So many groups and topics are listed. */
const SHOWN = 6;

/** After a day without consumers, a group is no news any more, as in the alerts for Prometheus. */
const ABANDONED_MS = 86_400_000;

/** Each part loads by itself, so a cluster without a leader still shows its brokers. */
export function Overview() {
  const [dialog, setDialog] = useState('');
  const live = useLive(async (signal) => {
    const [clusters, nodes] = await Promise.all([get('/cluster', {}, signal), get('/node', {}, signal)]);
    return { ...clusters, ...nodes };
  }, []);
  const topics = useLive(async (signal) => (await get('/topic', { view: 'summary' }, signal)).topics.filter((topic) => !topic.internal), []);
  const groups = useLive(async (signal) => byUrgency((await get('/group', { view: 'summary' }, signal)).groups), []);
  const create = (what, kind) => mayOperate() && h('button', { type: 'button', class: kind, onClick: () => setDialog(what) }, `Create a ${what}`);
  return h(
    View,
    { title: 'Overview', actions: create('topic', 'main') },
    h('div', { class: 'verdicts' }, h(Alerts), h(GroupVerdicts, { groups: groups.value ?? [] })),
    h(Loaded, { live }, ({ clusters, offline: notServed = [], nodes, moves }) => [
      notServed.map((lost) => h(Notice, { kind: 'error', key: lost.log_directory }, `The cluster ${lost.name ?? `in ${lost.log_directory}`} is not served (${lost.state}). ${lost.reason ?? ''}`)),
      clusters.map((cluster) => h(Durability, { key: cluster.name, cluster })),
      clusters.length > 0 && h(Loaded, { live: topics }, (all) => h(Activity, { clusters, topics: all, groups })),
      h(
        Section,
        { title: 'Clusters', actions: create('cluster', 'plain link') },
        clusters.length === 0 && h('p', { class: 'empty' }, 'There is no cluster yet. Create a topic, and Ottla creates the cluster “main” with it.'),
        h('div', { class: 'cards' }, clusters.map((cluster) => h(ClusterCard, { key: cluster.cluster_id, cluster }))),
      ),
      nodes.length > 1 && h(Nodes, { nodes, moves }),
      h(Disks, { clusters: clusters.map((cluster) => cluster.name) }),
    ]),
    dialog === 'topic' && h(CreateTopic, { cluster: '', onClose: () => setDialog('') }),
    dialog === 'cluster' && h(CreateCluster, { onClose: () => setDialog('') }),
  );
}

function GroupVerdicts({ groups }) {
  const behind = groups.filter((group) => statusOf(group).tone === 'warning');
  const stopped = groups.filter((group) => group.members === 0 && group.lag > 0 && group.idle_ms < ABANDONED_MS);
  return [
    behind.length > 0 && h(Verdict, { tone: 'warning' }, behind.length === 1 ? `The group ${behind[0].group} is behind.` : `${number(behind.length)} groups are behind.`),
    stopped.length > 0 && h(Verdict, { tone: 'idle' }, `Events wait for ${counted(stopped.length, 'group')} without consumers.`),
  ];
}

function Activity({ clusters, topics, groups }) {
  if (topics.length === 0) {
    return h('p', { class: 'empty' }, 'There is no topic yet. Create one, and publish the first event.');
  }
  const sum = (rows, field) => rows?.reduce((total, row) => total + row[field], 0);
  const busiest = [...topics].sort((one, other) => other.published_per_second - one.published_per_second || other.events - one.events);
  const top = (label, columns, rows) => h(Rows, { label, columns, rows: rows.slice(0, SHOWN), keyOf: (row) => `${row.cluster}/${row.group ?? row.name}` });
  return [
    h(Stats, {
      stats: [
        ['Published', rate(sum(topics, 'published_per_second')), 'events/s'],
        ['Read', rate(sum(topics, 'read_per_second')), 'events/s'],
        ['Lag of active groups', number(sum(groups.value?.filter((group) => group.members > 0), 'lag')), 'events'],
        ['Stored', bytes(sum(topics, 'size_bytes'))],
      ],
    }),
    h(TotalTraffic, { clusters: clusters.map((cluster) => cluster.name) }),
    h(
      'div',
      { class: 'columns' },
      h(
        Section,
        { title: 'Consumer groups', actions: h('a', { href: link(['groups']) }, 'All groups') },
        h(Loaded, { live: groups }, (all) => (all.length > 0 ? top('Slowest groups', GROUP_COLUMNS, all) : h('p', { class: 'empty' }, 'No group reads yet.'))),
      ),
      h(Section, { title: 'Busiest topics', actions: h('a', { href: link(['topics']) }, 'All topics') }, top('Busiest topics', TOPIC_COLUMNS, busiest)),
    ),
  ];
}

function ClusterCard({ cluster }) {
  const down = cluster.brokers.filter((broker) => broker.state !== 'running');
  return h(
    'article',
    { class: 'card' },
    h('header', { class: 'title' }, h('h3', null, h('a', { href: link(['cluster', cluster.name]) }, cluster.name))),
    h(Facts, {
      facts: [
        ['Brokers', down.length === 0 ? `${cluster.num_brokers}, all running` : h(Badge, { tone: 'warning', text: `${down.length} of ${cluster.num_brokers} not running` })],
        ['Default retention', duration(cluster.retention_ms)],
      ],
    }),
  );
}

/** Says what a node holds. */
function holdingsOf({ brokers, draining, voter, zone }) {
  const size = bytes(brokers.reduce((sum, broker) => sum + broker.size_bytes, 0));
  const drain = brokers.length > 0 || voter ? 'draining' : 'drained, may be removed';
  return [`${counted(brokers.length, 'broker')}, ${size}`, zone && `zone ${zone}`, draining && drain].filter(Boolean).join(' · ');
}

function Nodes({ nodes, moves }) {
  return h(
    Section,
    { title: 'Nodes' },
    h(
      'ul',
      { class: 'plain' },
      nodes.map((node) =>
        h('li', { key: node.id }, h(Badge, { tone: node.state === 'up' ? 'good' : 'error', text: `Node ${node.id}` }), ` ${node.url} `, node.state === 'up' ? 'is up' : 'does not answer', node.leading ? ' and leads' : '', node.asked ? ' (this page came from it)' : '', ' · ', holdingsOf(node)),
      ),
      moves.map(({ cluster, broker, from, to, percent }) =>
        h('li', { key: `${cluster}/${broker}` }, h('label', null, `Broker ${broker} of ${cluster} moves from node ${from} to node ${to} `, h('progress', { max: 100, value: percent }), ` ${percent} %`)),
      ),
    ),
  );
}

/** Free space of the node that answers, if the caller may see its metrics, and what takes space without being used. */
function Disks({ clusters }) {
  const live = useLive(
    async (signal) => {
      const [disks, ...outlines] = await Promise.all([disksNow(signal), ...clusters.map((name) => get(pathOf('cluster', name), { view: 'summary' }, signal))]);
      return { disks, setAside: outlines.flatMap((cluster) => cluster.quarantined) };
    },
    [clusters.join('\n')],
    30_000,
  );
  return h(Loaded, { live }, ({ disks, setAside }) => [
    disks.length > 0 &&
      h(
        Section,
        { title: 'Disks' },
        h('div', { class: 'card' }, h(Facts, { facts: disks.map(({ directory, freeBytes, reserveBytes }) => [h('code', null, directory), `${bytes(freeBytes)} free. Ottla refuses new events when less than ${bytes(reserveBytes)} is free.`]) })),
      ),
    h(SetAside, { directories: setAside }),
  ]);
}

function CreateCluster({ onClose }) {
  const [fields, setFields] = useState({ name: '', num_brokers: '3', partitions: '3', retention_hours: '168' });
  const set = (name) => (value) => setFields({ ...fields, [name]: value });
  const [create, state] = useAction(async () => {
    const { name, ...numbers } = fields;
    await change('POST', '/cluster', { name, ...Object.fromEntries(Object.entries(numbers).map(([key, value]) => [key, Number(value)])) });
    onClose();
    go(['cluster', name]);
  });
  return h(
    Dialog,
    { title: 'Create a cluster', onClose },
    h(
      Form,
      { send: 'Create', run: create, state },
      h(Field, { label: 'Name', required: true, value: fields.name, onInput: set('name') }),
      h(Field, { label: 'Brokers', type: 'number', min: 1, max: 9, required: true, hint: 'Brokers on one disk do not protect from the loss of that disk.', value: fields.num_brokers, onInput: set('num_brokers') }),
      h(Field, { label: 'Partitions of a topic', type: 'number', min: 1, max: 1000, required: true, hint: 'A topic may have its own number.', value: fields.partitions, onInput: set('partitions') }),
      h(Limit, { label: 'Retention in hours', unlimited: 'No time limit', step: 'any', required: true, value: fields.retention_hours, onInput: set('retention_hours') }),
    ),
  );
}
