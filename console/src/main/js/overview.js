/** The landing page: health, throughput, consumer lag and backlogs. */

import { get, getAll, pathOf, sendJson } from './api.js';
import { ClusterCards, Durability } from './cluster.js';
import { DiskSummary } from './disks.js';
import { Features } from './features.js';
import { FirstEvent, needsFirstEvent } from './first-event.js';
import { bytes, number, pluralize, rate } from './format.js';
import { byUrgency, GROUP_COLUMNS } from './groups.js';
import { useAction, useLive } from './live.js';
import { canOperate, noneYet } from './permissions.js';
import { h, useState } from './preact.js';
import { Problems, useProblemCodes } from './problems.js';
import { QuarantinedDirectories } from './quarantine.js';
import { backlogOf, useQueueHealth, withQueueLag } from './queue-health.js';
import { QUEUE_COLUMNS } from './queues.js';
import { QuorumStatus } from './quorum.js';
import { link, navigate } from './route.js';
import { Rows } from './table.js';
import { CreateTopic, OtherTopics, TOPIC_COLUMNS } from './topics.js';
import { TotalTraffic } from './traffic.js';
import { Badge, Dialog, ErrorNotice, Field, Form, IfPermitted, LimitField, Loaded, Notice, Section, Stats, useFields, View } from './ui.js';
import { WebhookConditions } from './webhooks.js';

/** The maximum number of groups, of topics and of queues listed. */
const MAX_ROWS = 6;

/** Each section loads independently, so a cluster without a leader still shows its brokers, and a deployment without a controller its nodes. */
export function Overview() {
  const [dialog, setDialog] = useState('');
  const live = useLive((signal) => getAll('/cluster', 'clusters', {}, signal), []);
  const deployment = useLive((signal) => get('/node', {}, signal), []);
  const hasSeveralNodes = deployment.value?.nodes.length > 1;
  const list = useLive((signal) => getAll('/topic', 'topics', { view: 'summary' }, signal), []);
  const topics = { ...list, value: list.value && list.value.topics.filter((topic) => !topic.internal) };
  const groups = useLive(async (signal) => (await getAll('/group', 'groups', { view: 'summary' }, signal)).groups, []);
  const queueHealth = useQueueHealth();
  const create = (resource, kind) =>
    canOperate() && h('button', { type: 'button', class: kind, onClick: () => setDialog(resource) }, `Create a ${resource}`);
  return h(
    View,
    { title: 'Overview', actions: create('topic', 'main') },
    h(Problems, { healthyText: topics.value?.length === 0 ? 'The server is ready.' : 'All topics are available.' }),
    h(OtherTopics, { topics: list.value?.other_topics }),
    hasSeveralNodes && h(QuorumStatus, { nodes: deployment.value.nodes, onRecovered: deployment.reload }),
    h(Loaded, { live }, ({ clusters }) => [
      clusters.map((cluster) => h(Durability, { key: cluster.name, cluster })),
      topics.value && needsFirstEvent(topics.value) && h(FirstEvent, { clusters, topics: topics.value }),
      clusters.length > 0 &&
        h(Loaded, { live: topics }, (all) =>
          h(Activity, { clusters, topics: withQueueLag(all, queueHealth.value), groups, ...queueHealth.value }),
        ),
      h(Section, { title: 'Clusters', actions: create('cluster', 'plain link') }, h(ClusterCards, { clusters })),
    ]),
    !live.problem && deployment.problem?.status !== 403 && h(ErrorNotice, { problem: deployment.problem, retry: deployment.reload }),
    hasSeveralNodes && h(Nodes, deployment.value),
    live.value && [h(DiskSummary), h(Quarantined, { clusters: live.value.clusters.map((cluster) => cluster.name) }), h(Features)],
    dialog === 'topic' && h(CreateTopic, { cluster: '', onClose: () => setDialog('') }),
    dialog === 'cluster' && h(CreateCluster, { onClose: () => setDialog('') }),
  );
}

function Activity({ clusters, topics, groups, queues = [], webhooks = { total: 0, backlog: 0 } }) {
  const problemOf = useProblemCodes({ type: 'group' });
  if (topics.length === 0) {
    return !needsFirstEvent(topics) && h('p', { class: 'empty' }, noneYet('topics'));
  }
  const sum = (rows, field) => rows?.reduce((total, row) => total + row[field], 0);
  const busiest = [...topics].sort((one, other) => other.published_per_second - one.published_per_second || other.events - one.events);
  const backlog = queues.reduce((total, queue) => total + backlogOf(queue), webhooks.backlog);
  const top = (label, columns, rows) =>
    h(Rows, { label, columns, rows: rows.slice(0, MAX_ROWS), keyOf: (row) => `${row.cluster}/${row.group ?? row.name}` });
  return [
    h(Stats, {
      stats: [
        ['Published', rate(sum(topics, 'published_per_second')), 'events/s'],
        ['Read', rate(sum(topics, 'read_per_second')), 'events/s'],
        [
          'Lag of active groups',
          number(
            sum(
              groups.value?.filter((group) => group.active_members > 0),
              'lag',
            ),
          ),
          'events',
        ],
        ...(queues.length + webhooks.total > 0 ? [['Delivery backlog', number(backlog), 'events']] : []),
        ['Stored', bytes(sum(topics, 'size_bytes') + sum(topics, 'id_bytes')), 'per replica'],
      ],
    }),
    h(TotalTraffic, { clusters: clusters.map((cluster) => cluster.name) }),
    h(
      'div',
      { class: 'columns' },
      h(
        Section,
        { title: 'Consumer groups', actions: h('a', { href: link(['groups']) }, 'All groups') },
        h(Loaded, { live: groups }, (all) =>
          all.length > 0
            ? top('Slowest groups', GROUP_COLUMNS, byUrgency(all, problemOf))
            : h('p', { class: 'empty' }, noneYet('consumer groups')),
        ),
      ),
      h(
        Section,
        { title: 'Busiest topics', actions: h('a', { href: link(['topics']) }, 'All topics') },
        top('Busiest topics', TOPIC_COLUMNS, busiest),
      ),
    ),
    h(
      'div',
      { class: 'columns' },
      queues.length > 0 &&
        h(
          Section,
          { title: 'Queues', actions: h('a', { href: link(['queues']) }, 'All queues') },
          top('Queues by status', QUEUE_COLUMNS, queues),
        ),
      webhooks.total > 0 &&
        h(Section, { title: 'Webhooks', actions: h('a', { href: link(['webhooks']) }, 'All webhooks') }, h(WebhookConditions, webhooks)),
    ),
  ];
}

/** Summarizes a node's brokers, data size, zone and drain state. */
function nodeSummary({ brokers, draining, voter, voter_in_sync, zone }) {
  const size = bytes(brokers.reduce((sum, broker) => sum + broker.size_bytes, 0));
  const drain = brokers.length > 0 || voter ? 'draining' : 'drained, may be removed';
  return [
    `${pluralize(brokers.length, 'broker')}, ${size}`,
    zone && `zone ${zone}`,
    voter && !voter_in_sync && 'voter not in sync',
    draining && drain,
  ]
    .filter(Boolean)
    .join(' · ');
}

function Nodes({ nodes, moves, waiting }) {
  return h(
    Section,
    { title: 'Nodes' },
    h(
      'ul',
      { class: 'plain' },
      nodes.map((node) =>
        h(
          'li',
          { key: node.id },
          h(Badge, { tone: node.state === 'up' ? 'good' : 'error', text: `Node ${node.id}` }),
          ` ${node.url} `,
          node.state === 'up' ? 'is up' : 'is unreachable',
          node.controller ? ' and is the controller' : '',
          node.self ? ' (serving this page)' : '',
          ' · ',
          nodeSummary(node),
        ),
      ),
      moves.map(({ cluster, broker, from, to, percent }) =>
        cluster === null
          ? h('li', { key: 'voter' }, `The voter is being moved from node ${from} to node ${to}`)
          : h(
              'li',
              { key: `${cluster}/${broker}` },
              h(
                'label',
                null,
                `Broker ${broker} of ${cluster} is being reassigned from node ${from} to node ${to} `,
                h('progress', { max: 100, value: percent }),
                ` ${percent} %`,
              ),
            ),
      ),
    ),
    waiting.map(({ node, cluster, broker, reason, detail }) =>
      h(
        Notice,
        { tone: reason === 'queued' ? 'info' : 'warning', key: `${node}/${cluster}/${broker}` },
        `${cluster === null ? 'The voter' : `Broker ${broker} of ${cluster}`} is waiting to leave node ${node}: ${detail}.`,
      ),
    ),
    nodes.map(
      ({ id, unused }) =>
        unused &&
        h(
          Notice,
          { tone: 'info', key: id },
          `Node ${id} is unused: ${unused.detail}.`,
          unused.command && [' To use it, run ', h('code', null, unused.command)],
        ),
    ),
  );
}

/** Shows the quarantined directories of all clusters. */
function Quarantined({ clusters }) {
  const live = useLive(
    (signal) => Promise.all(clusters.map((name) => get(pathOf('cluster', name), { view: 'summary' }, signal))),
    [clusters.join('\n')],
    30_000,
  );
  return h(IfPermitted, { live }, (summaries) =>
    h(QuarantinedDirectories, { directories: summaries.flatMap((cluster) => cluster.quarantined) }),
  );
}

function CreateCluster({ onClose }) {
  const { fields, bind } = useFields({ name: '', num_brokers: '3', partitions: '3', retention_hours: '168' });
  const [create, state] = useAction(async () => {
    const { name, ...numbers } = fields;
    await sendJson('POST', '/cluster', {
      name,
      ...Object.fromEntries(Object.entries(numbers).map(([key, value]) => [key, Number(value)])),
    });
    onClose();
    navigate(['cluster', name]);
  });
  return h(
    Dialog,
    { title: 'Create a cluster', onClose },
    h(
      Form,
      { submitLabel: 'Create', run: create, state },
      h(Field, { label: 'Name', required: true, ...bind('name') }),
      h(Field, {
        label: 'Brokers',
        type: 'number',
        min: 1,
        max: 9,
        required: true,
        hint: 'Brokers on one disk do not protect from the loss of that disk.',
        ...bind('num_brokers'),
      }),
      h(Field, {
        label: 'Default partitions per topic',
        type: 'number',
        min: 1,
        max: 1000,
        required: true,
        hint: 'Each topic can override this.',
        ...bind('partitions'),
      }),
      h(LimitField, { label: 'Retention in hours', unlimited: 'No time limit', step: 'any', required: true, ...bind('retention_hours') }),
    ),
  );
}
