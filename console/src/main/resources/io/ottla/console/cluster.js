/** One cluster: its brokers, what they lead and follow, and its traffic. */

import { h, useState } from './preact.js';
import { Alerts } from './alerts.js';
import { change, get, pathOf } from './api.js';
import { number } from './format.js';
import { useAction, useLive } from './live.js';
import { mayOperate } from './rights.js';
import { go, link } from './route.js';
import { SetAside } from './set-aside.js';
import { Traffic } from './traffic.js';
import { Badge, DeleteDialog, DeleteSection, Dialog, Loaded, Refusal, Section, View } from './ui.js';

/** A cluster with more topics is drawn without them, as nobody could look through them. */
const MOST_TOPICS = 200;

/** So many partitions of a topic are drawn at each broker. */
const SHOWN_PARTITIONS = 50;

/** A cluster as a tree: its brokers, their topics, and the partitions with their leaders and followers. */
export function Cluster({ name }) {
  const [isDeleting, setDeleting] = useState(false);
  const live = useLive((signal) => get(pathOf('cluster', name), { view: 'summary' }, signal), [name], 2000);
  return h(
    View,
    {
      title: `Cluster ${name}`,
      actions: [h('a', { href: link(['topics'], { cluster: name }) }, 'Topics'), '·', h('a', { href: link(['groups'], { cluster: name }) }, 'Groups')],
    },
    h(Alerts, { about: name }),
    h(Loaded, { live }, (cluster) => [
      h(Durability, { cluster }),
      h(Traffic, { query: { cluster: name } }),
      h(Brokers, { cluster, reload: live.reload }),
      h(SetAside, { directories: cluster.quarantined }),
    ]),
    mayOperate() && h(DeleteSection, { what: 'cluster', onClick: () => setDeleting(true) }, 'Deleting a cluster deletes all its topics and groups.'),
    isDeleting && h(DeleteCluster, { name, onClose: () => setDeleting(false) }),
  );
}

/** The failures that a cluster survives, in the server's words. */
export function Durability({ cluster }) {
  return h('p', { class: 'hint' }, h('a', { href: link(['cluster', cluster.name]) }, `Cluster ${cluster.name}`), ` ${cluster.durability}.`);
}

/** All brokers side by side, each with the same topics in the same order. */
function Brokers({ cluster, reload }) {
  const { name, brokers } = cluster;
  const count = useLive(async (signal) => (await get('/topic', { cluster: name, view: 'summary' }, signal)).topics.filter((topic) => !topic.internal).length, [name], 30_000).value;
  const isSmall = count !== null && count <= MOST_TOPICS;
  const live = useLive(async (signal) => (isSmall ? (await get(pathOf('cluster', name), {}, signal)).topics : []), [name, isSmall], isSmall ? 2000 : 0);
  const topics = (live.value ?? []).filter((topic) => !topic.name.startsWith('__'));
  return h(
    Section,
    { title: 'Brokers' },
    h(Refusal, { problem: live.problem }),
    h(
      'p',
      { class: 'hint' },
      count > MOST_TOPICS ? `This cluster has ${number(count)} topics. The partitions of each topic show their leaders.` : topics.length > 0 ? ['Partitions that a broker ', h('span', { class: 'broker leads' }, 'leads'), ' and ', h('span', { class: 'broker follows' }, 'follows')] : count === 0 && 'There is no topic yet.',
    ),
    h('div', { class: 'cards' }, brokers.map((broker) => h(Broker, { key: broker.id, cluster: name, broker, topics, reload }))),
  );
}

function Broker({ cluster, broker, topics, reload }) {
  const [isStopping, setStopping] = useState(false);
  const path = pathOf('cluster', cluster, 'brokers', broker.id);
  const [start, starting] = useAction(async () => {
    await change('POST', `${path}/start`, {});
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
      mayOperate() &&
        (isRunning
          ? h('button', { type: 'button', class: 'plain', 'aria-label': `Stop broker ${broker.id}`, onClick: () => setStopping(true) }, 'Stop…')
          : h('button', { type: 'button', disabled: starting.isRunning, onClick: start }, starting.isRunning ? 'Starting…' : `Start broker ${broker.id}`)),
    ),
    h('p', null, h('code', { class: 'quiet' }, `${broker.host}:${broker.port}`, h('br'), broker.directory), broker.reason && ` ${broker.reason}`),
    h(Refusal, { problem: starting.problem }),
    h('ul', { class: 'plain' }, topics.map((topic) => h(BrokerTopic, { key: topic.name, cluster, broker: broker.id, topic }))),
    isStopping && h(StopBroker, { path, id: broker.id, reload, onClose: () => setStopping(false) }),
  );
}

function BrokerTopic({ cluster, broker, topic }) {
  const here = topic.partitions.filter((partition) => partition.replicas.includes(broker));
  const roleOf = (partition) => (partition.leader === broker ? 'leads' : 'follows');
  return h(
    'li',
    null,
    h('a', { href: link(['topic', cluster, topic.name, 'partitions']) }, topic.name),
    h(
      'span',
      null,
      here.slice(0, SHOWN_PARTITIONS).map((partition) => h('span', { key: partition.partition, class: `broker ${roleOf(partition)}`, title: `${roleOf(partition)} partition ${partition.partition}` }, partition.partition)),
      here.length > SHOWN_PARTITIONS && `and ${number(here.length - SHOWN_PARTITIONS)} more`,
    ),
  );
}

function StopBroker({ path, id, reload, onClose }) {
  const stop = (mode) => async () => {
    await change('POST', `${path}/stop`, { mode });
    reload();
    onClose();
  };
  const [stopCleanly, clean] = useAction(stop('clean'));
  const [crash, crashed] = useAction(stop('crash'));
  const isBusy = clean.isRunning || crashed.isRunning;
  return h(
    Dialog,
    { title: `Stop broker ${id}`, onClose },
    h('p', null, 'A clean stop hands over the partitions that the broker leads. A crash stops it as if its machine were lost. Other brokers take over either way, and no committed event is lost.'),
    h(Refusal, { problem: clean.problem ?? crashed.problem }),
    h(
      'div',
      { class: 'actions' },
      h('button', { type: 'button', class: 'main', disabled: isBusy, onClick: stopCleanly }, 'Stop'),
      h('button', { type: 'button', class: 'danger', disabled: isBusy, onClick: crash }, 'Crash'),
    ),
  );
}

function DeleteCluster({ name, onClose }) {
  const [remove, state] = useAction(async () => {
    await change('DELETE', pathOf('cluster', name));
    onClose();
    go([]);
  });
  return h(DeleteDialog, { what: 'cluster', name, run: remove, state, onClose }, h('p', null, 'All topics of the cluster, their events, and the offsets of all consumer groups are deleted on all brokers. Nothing brings them back but a backup.'));
}
