/** The cluster view: brokers, partition leadership and traffic. */

import { get, getAll, pathOf, sendJson } from './api.js';
import { DeleteSection } from './delete.js';
import { number, retention } from './format.js';
import { Limits } from './limits.js';
import { NO_POLLING, useAction, useLive } from './live.js';
import { canOperate } from './permissions.js';
import { h, useState } from './preact.js';
import { Problems } from './problems.js';
import { QuarantinedDirectories } from './quarantine.js';
import { link, navigate } from './route.js';
import { Traffic } from './traffic.js';
import { Badge, Dialog, ErrorNotice, Loaded, PropertyList, Section, View } from './ui.js';

/** Above this topic count, the broker cards omit their topic lists, which would be too long to read. */
const MAX_TOPICS = 200;

/** The maximum number of partitions shown per topic, broker and role. */
const MAX_PARTITIONS = 50;

/** The only cluster, or a list to choose from. */
export function Clusters() {
  const live = useLive((signal) => getAll('/cluster', 'clusters', {}, signal), []);
  return live.value?.clusters.length === 1
    ? h(Cluster, { name: live.value.clusters[0].name })
    : h(
        View,
        { title: 'Clusters' },
        h(Loaded, { live }, ({ clusters }) => h(ClusterCards, { clusters })),
      );
}

/** A card for each cluster, which links to its view. */
export function ClusterCards({ clusters }) {
  return clusters.length === 0
    ? h('p', { class: 'empty' }, 'No clusters yet. Creating the first topic also creates the cluster “main”.')
    : h(
        'div',
        { class: 'cards' },
        clusters.map((cluster) => h(ClusterCard, { key: cluster.cluster_id, cluster })),
      );
}

function ClusterCard({ cluster }) {
  const down = cluster.brokers.filter((broker) => broker.state !== 'running');
  return h(
    'article',
    { class: 'card' },
    h('header', { class: 'title' }, h('h3', null, h('a', { href: link(['cluster', cluster.name]) }, cluster.name))),
    h(PropertyList, {
      items: [
        [
          'Brokers',
          down.length === 0
            ? `${cluster.num_brokers}, all running`
            : h(Badge, { tone: 'warning', text: `${down.length} of ${cluster.num_brokers} not running` }),
        ],
        ['Default retention', retention(cluster.retention_ms)],
      ],
    }),
  );
}

/** A cluster as a tree: its brokers, their topics, and the partitions with their leaders and followers. */
export function Cluster({ name }) {
  const live = useLive((signal) => get(pathOf('cluster', name), { view: 'summary' }, signal), [name], 2000);
  return h(
    View,
    {
      title: `Cluster ${name}`,
      actions: [
        h('a', { href: link(['topics'], { cluster: name }) }, 'Topics'),
        '·',
        h('a', { href: link(['groups'], { cluster: name }) }, 'Groups'),
        '·',
        h('a', { href: link(['disks']) }, 'Disks'),
      ],
    },
    h(Problems, { cluster: name, version: live.value?.brokers.map((broker) => broker.state).join(), healthyText: 'All topics are available.' }),
    h(Loaded, { live }, (cluster) => [
      h(Durability, { cluster }),
      h(Brokers, { cluster, reload: live.reload }),
      h(Traffic, { query: { cluster: name } }),
      canOperate() && h(Limits, { cluster: name }),
      h(QuarantinedDirectories, { directories: cluster.quarantined }),
    ]),
    canOperate() && h(DeleteCluster, { name }),
  );
}

/** Shows the server's description of the failures that a cluster survives. */
export function Durability({ cluster }) {
  return h('p', { class: 'hint' }, h('a', { href: link(['cluster', cluster.name]) }, `Cluster ${cluster.name}`), ` ${cluster.durability}.`);
}

/** All brokers side by side, each with the same topics in the same order. */
function Brokers({ cluster, reload }) {
  const { name, brokers } = cluster;
  const count = useLive(
    async (signal) => {
      const { topics } = await getAll('/topic', 'topics', { cluster: name, view: 'summary' }, signal);
      return topics.filter((topic) => !topic.internal).length;
    },
    [name],
    30_000,
  ).value;
  const isSmall = count !== null && count <= MAX_TOPICS;
  const live = useLive(
    async (signal) => (isSmall ? (await get(pathOf('cluster', name), {}, signal)).topics : []),
    [name, isSmall],
    isSmall ? 2000 : NO_POLLING,
  );
  const topics = (live.value ?? []).filter((topic) => topic.name !== '__consumer_offsets');
  return h(
    Section,
    { title: 'Brokers' },
    h(ErrorNotice, { problem: live.problem }),
    h(
      'p',
      { class: 'hint' },
      count > MAX_TOPICS
        ? `This cluster has ${number(count)} topics. See the Partitions tab of a topic for its leaders.`
        : count === 0
          ? 'No topics yet.'
          : 'Each broker leads some partitions of a topic, and follows the leaders of the others.',
    ),
    h(
      'div',
      { class: 'cards' },
      brokers.map((broker) => h(Broker, { key: broker.id, cluster: name, broker, topics, reload })),
    ),
  );
}

function Broker({ cluster, broker, topics, reload }) {
  const [isStopping, setStopping] = useState(false);
  const path = pathOf('cluster', cluster, 'brokers', broker.id);
  const [start, starting] = useAction(async () => {
    await sendJson('POST', `${path}/start`, {});
    reload();
  });
  const isRunning = broker.state === 'running';
  return h(
    'article',
    { class: 'card', 'aria-label': `Broker ${broker.id}` },
    h(
      'header',
      { class: 'title' },
      h('h3', null, `Broker ${broker.id} `, h(Badge, { tone: broker.state, text: broker.state })),
      canOperate() &&
        (isRunning
          ? h(
              'button',
              { type: 'button', class: 'plain', 'aria-label': `Stop broker ${broker.id}`, onClick: () => setStopping(true) },
              'Stop…',
            )
          : h(
              'button',
              { type: 'button', disabled: starting.isRunning, onClick: start },
              starting.isRunning ? 'Starting…' : `Start broker ${broker.id}`,
            )),
    ),
    h(
      'p',
      null,
      h('code', { class: 'muted' }, `${broker.host}:${broker.port}`, h('br'), broker.directory),
      broker.reason && ` ${broker.reason}`,
    ),
    h(ErrorNotice, { problem: starting.problem }),
    h(
      'ul',
      { class: 'plain' },
      topics.map((topic) => h(BrokerTopic, { key: topic.name, cluster, broker: broker.id, topic })),
    ),
    isStopping && h(StopBroker, { path, id: broker.id, reload, onClose: () => setStopping(false) }),
  );
}

function BrokerTopic({ cluster, broker, topic }) {
  const hosted = topic.partition_details.filter((partition) => partition.replicas.includes(broker));
  return (
    hosted.length > 0 &&
    h(
      'li',
      null,
      h('a', { href: link(['topic', cluster, topic.name, 'partitions']) }, topic.name),
      h(
        'span',
        { class: 'roles' },
        h(Role, { role: 'leads', partitions: hosted.filter((partition) => partition.leader === broker) }),
        h(Role, { role: 'follows', partitions: hosted.filter((partition) => partition.leader !== broker) }),
      ),
    )
  );
}

/** The partitions of one topic that a broker leads, or that it follows. */
function Role({ role, partitions }) {
  return (
    partitions.length > 0 &&
    h(
      'span',
      null,
      h('small', { class: 'muted' }, `${role} `),
      partitions
        .slice(0, MAX_PARTITIONS)
        .map(({ partition }) => h('span', { key: partition, class: `broker ${role}`, title: `${role} partition ${partition}` }, partition)),
      partitions.length > MAX_PARTITIONS && ` and ${number(partitions.length - MAX_PARTITIONS)} more`,
    )
  );
}

function StopBroker({ path, id, reload, onClose }) {
  const stop = (mode) => async () => {
    await sendJson('POST', `${path}/stop`, { mode });
    reload();
    onClose();
  };
  const [stopCleanly, clean] = useAction(stop('clean'));
  const [crash, crashed] = useAction(stop('crash'));
  const isBusy = clean.isRunning || crashed.isRunning;
  return h(
    Dialog,
    { title: `Stop broker ${id}`, onClose },
    h(
      'p',
      null,
      'A clean stop transfers partition leadership first. A crash simulates a machine failure. Other brokers take over either way, and no committed event is lost.',
    ),
    h(ErrorNotice, { problem: clean.problem ?? crashed.problem }),
    h(
      'div',
      { class: 'actions' },
      h('button', { type: 'button', class: 'main', disabled: isBusy, onClick: stopCleanly }, 'Stop'),
      h('button', { type: 'button', class: 'danger', disabled: isBusy, onClick: crash }, 'Crash'),
    ),
  );
}

function DeleteCluster({ name }) {
  return h(
    DeleteSection,
    {
      noun: 'cluster',
      name,
      path: pathOf('cluster', name),
      summary: 'Deleting a cluster deletes all its topics and groups.',
      onDeleted: () => navigate([]),
    },
    h(
      'p',
      null,
      'All topics of the cluster, their events, and the offsets of all consumer groups are deleted on all brokers. They can only be restored from a backup.',
    ),
  );
}
