/** The cluster view: brokers, partition leadership and traffic. */

import { get, getAll, pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { DeleteSection } from './delete.js';
import { retention } from './format.js';
import { Limits } from './limits.js';
import { useLive, useReloadOn } from './live.js';
import { canOperate, noneYet } from './permissions.js';
import { h } from './preact.js';
import { Problems } from './problems.js';
import { QuarantinedDirectories } from './quarantine.js';
import { PartitionsByState, replicasOn, summaryOf } from './replicas.js';
import { link, navigate } from './route.js';
import { Traffic } from './traffic.js';
import { Badge, Loaded, PropertyList, Section, View } from './ui.js';

/** Above this topic count, the broker cards omit their topic lists, which would be too long to read. */
const MAX_TOPICS = 200;

/** A broker catches up within seconds, which a slower poll would miss. */
const POLL_INTERVAL_MS = 1000;

const STOP_MODES = [
  { value: 'clean', label: 'Cleanly: hand over leadership first' },
  { value: 'crash', label: 'Crash, as when a machine fails' },
];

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
    ? h(
        'p',
        { class: 'empty' },
        canOperate() ? 'No clusters yet. Creating the first topic also creates the cluster “main”.' : 'No cluster is visible to you.',
      )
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

async function hasManyTopics(cluster, signal) {
  // The brokers must also be shown while the topics cannot be listed.
  const page = await get('/topic', { cluster, view: 'summary', limit: MAX_TOPICS }, signal).catch(() => null);
  return Boolean(page?.next_cursor);
}

/** A cluster as a tree: its brokers, their topics, and the state of each replica. */
export function Cluster({ name }) {
  const isLarge = useLive((signal) => hasManyTopics(name, signal), [name], 30_000).value;
  const live = useLive(
    async (signal) => get(pathOf('cluster', name), { view: (isLarge ?? (await hasManyTopics(name, signal))) ? 'summary' : '' }, signal),
    [name],
    POLL_INTERVAL_MS,
  );
  useReloadOn(live, Boolean(isLarge));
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
    h(Problems, {
      cluster: name,
      version: live.value?.brokers.map((broker) => broker.state).join(),
      healthyText: 'All topics are available.',
    }),
    h(Loaded, { live }, (cluster) => [
      h(Durability, { cluster }),
      h(Brokers, { cluster, isStale: Boolean(live.problem), reload: live.reload }),
      h(Traffic, { query: { cluster: name } }),
      canOperate() && h(Limits, { cluster: name }),
      h(QuarantinedDirectories, { directories: cluster.quarantined }),
      canOperate() && h(DeleteCluster, { name }),
    ]),
  );
}

/** Shows the server's description of the failures that a cluster survives. */
export function Durability({ cluster }) {
  return h('p', { class: 'hint' }, h('a', { href: link(['cluster', cluster.name]) }, `Cluster ${cluster.name}`), ` ${cluster.durability}.`);
}

/** All brokers side by side, each with the same topics in the same order. */
function Brokers({ cluster, isStale, reload }) {
  const commands = useCommands(reload);
  const { name, brokers, topics } = cluster;
  const shown = (topics ?? []).filter((topic) => topic.name !== '__consumer_offsets');
  const hint = shown.length === 0 ? noneYet('topics') : 'Each broker has a replica of the numbered partitions, and leads some of them.';
  return h(
    Section,
    { title: 'Brokers' },
    commands.output,
    h('p', { class: 'hint' }, topics ? hint : `The replicas of more than ${MAX_TOPICS} topics are only under each topic’s Partitions.`),
    h(
      'div',
      { class: 'cards' },
      brokers.map((broker) => h(Broker, { key: broker.id, cluster: name, broker, topics: shown, isStale, commands })),
    ),
  );
}

function Broker({ cluster, broker, topics, isStale, commands }) {
  const path = pathOf('cluster', cluster, 'brokers', broker.id);
  const hosted = topics.map((topic) => ({ name: topic.name, replicas: replicasOn(broker.id, topic) }));
  const isRunning = broker.state === 'running';
  const summary = !isStale && summaryOf(hosted.flatMap(({ replicas }) => replicas));
  const badge = isStale ? { tone: 'idle', text: 'unknown' } : { tone: broker.state, text: broker.state };
  const topicItem = ({ name, replicas }) =>
    replicas.length > 0 &&
    h('li', { key: name }, h('a', { href: link(['topic', cluster, name, 'partitions']) }, name), h(PartitionsByState, { replicas }));
  return h(
    'article',
    { class: 'card', 'aria-label': `Broker ${broker.id}` },
    h(
      'header',
      { class: 'title' },
      h('h3', null, `Broker ${broker.id} `, h(Badge, badge)),
      canOperate() &&
        (isRunning
          ? commands.button('Stop…', stopCommand(path, broker.id), { class: 'plain', 'aria-label': `Stop broker ${broker.id}` })
          : commands.button(`Start broker ${broker.id}`, { perform: () => sendJson('POST', `${path}/start`, {}).then(() => '') })),
    ),
    h(
      'p',
      null,
      h('code', { class: 'muted' }, `${broker.host}:${broker.port}`, h('br'), broker.directory),
      broker.reason && ` ${broker.reason}`,
    ),
    h('p', { class: 'sync', role: 'status' }, summary && h(Badge, summary)),
    h('ul', { class: 'plain hosted' }, hosted.map(topicItem)),
  );
}

function stopCommand(path, id) {
  const values = { mode: 'clean' };
  return {
    title: `Stop broker ${id}`,
    submitLabel: 'Stop',
    isPlannedAtOnce: true,
    fields: [{ name: 'mode', label: 'How', input: { options: STOP_MODES, hint: 'No committed event is lost either way.' } }],
    values,
    ...planned(
      (fields) => sendJson('POST', `${path}/stop`, { ...values, ...fields }),
      () => '',
    ),
  };
}

function DeleteCluster({ name }) {
  return h(DeleteSection, {
    noun: 'cluster',
    name,
    path: pathOf('cluster', name),
    summary: 'Deleting a cluster deletes all its topics and groups, on all brokers.',
    canForce: true,
    onDeleted: () => navigate([]),
  });
}
