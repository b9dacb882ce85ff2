/** What takes the space on the disks of all nodes, and the deletion of a topic's events. */

import { get, pathOf, sendDelete } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { bytes, capitalize, pluralize } from './format.js';
import { useLive } from './live.js';
import { canOperate } from './permissions.js';
import { h } from './preact.js';
import { Problems } from './problems.js';
import { link } from './route.js';
import { clusterColumn, Rows } from './table.js';
import { IfPermitted, Loaded, Notice, PropertyCard, Section, Stats, View } from './ui.js';

const SHARES = [
  { value: '0.1', label: 'The oldest tenth' },
  { value: '0.25', label: 'The oldest quarter' },
  { value: '0.5', label: 'The oldest half' },
  { value: '0.75', label: 'The oldest three quarters' },
];

/**
 * Returns the command that deletes all events of a topic, or the oldest ones. The offsets of those are fixed by this call, so that
 * another attempt deletes no more than the first one.
 */
export async function deleteEventsCommand(cluster, name) {
  const topic = await get(pathOf('topic', name), { cluster });
  const request = (fields) => sendDelete(pathOf('topic', name, 'events'), { cluster, ...fields });
  const all = planned(
    (fields) => request({ all: true, ...fields }),
    () => `The events of ${name} were deleted.`,
  );
  const oldest = oldestEvents(topic, request);
  const hint = `In each partition. Deleting only the oldest frees only whole segments, of up to ${bytes(topic.segment_bytes)} each.`;
  return {
    title: `Delete events of ${name}`,
    text: 'The events are deleted on all brokers. The topic and its settings remain.',
    submitLabel: 'Delete these events',
    kind: 'danger',
    name,
    isPlannedAtOnce: true,
    canForce: true,
    fields: [{ name: 'share', label: 'Which events', parse: Number, input: { options: [{ value: '', label: 'All' }, ...SHARES], hint } }],
    plan: ({ share }) => (share ? oldest.plan(share) : all.plan({})),
    perform: ({ share }, guard) => (share ? oldest.perform(share, guard) : all.perform({}, guard)),
  };
}

/** Plans and deletes a share, between 0 and 1, of the offsets of each partition. Each needs a request, and a confirmation, of its own. */
function oldestEvents(topic, request) {
  const rangesOf = (share) =>
    topic.partition_details
      .map(({ partition, start_offset: start, end_offset: end }) => ({ partition, start, count: Math.floor((end - start) * share) }))
      .filter(({ count }) => count > 0);
  const send = ({ partition, start, count }, fields) => request({ partition, before: start + count, ...fields });
  const plan = async (share) => {
    const total = { cluster: topic.cluster, consequences: [], needs_force: false, confirmation: [] };
    for (const range of rangesOf(share)) {
      const part = (await send(range, { dry_run: true })).plan;
      total.consequences.push(...part.consequences.map((each) => ({ ...each, message: `Partition ${range.partition}: ${each.message}` })));
      total.needs_force ||= part.needs_force;
      total.confirmation.push(part.confirmation);
    }
    return total;
  };
  const perform = async (share, { confirm }) => {
    let deleted = 0;
    for (const [index, range] of rangesOf(share).entries()) {
      await send(range, { confirm: confirm[index] }).catch((problem) => {
        const progress = `Stopped at partition ${range.partition}, after deleting ${pluralize(deleted, 'event')}.`;
        throw new Error(`${progress} ${capitalize(problem.message)}`);
      });
      deleted += range.count;
    }
    return `Deleted ${pluralize(deleted, 'event')} of ${topic.name}.`;
  };
  return { plan, perform };
}

/** @param {!DiskUsage} disk */
function usedByOttla(disk) {
  return disk.event_bytes + disk.journal_bytes + disk.checkpoint_bytes + disk.other_bytes;
}

/** Returns the names of the data directories, with their nodes if there are several. */
function namesOf(disks) {
  const hasSeveralNodes = disks.some(({ node }) => node !== disks[0].node);
  return disks.map(({ node, directory }) => (hasSeveralNodes ? `Node ${node}: ${directory}` : directory));
}

function UnavailableNodes({ nodes }) {
  return nodes.map((node) => h(Notice, { tone: 'warning', key: node }, `The directories of node ${node} could not all be measured.`));
}

/** The free and the used space of each data directory. Renders nothing if the user may not see them. */
export function DiskSummary() {
  const live = useLive((signal) => get('/disks', {}, signal), [], 10_000);
  const describe = (disk) =>
    `${bytes(usedByOttla(disk))} used, ${bytes(disk.free_bytes)} free. Ottla rejects new events when less than ${bytes(disk.reserve_bytes)} is free.`;
  return h(IfPermitted, { live }, ({ disks, unavailable_nodes: nodes }) =>
    h(
      Section,
      { title: 'Disks', actions: h('a', { href: link(['disks']) }, 'What takes the space') },
      h(UnavailableNodes, { nodes }),
      h(PropertyCard, { items: namesOf(disks).map((name, index) => [h('code', null, name), describe(disks[index])]) }),
    ),
  );
}

/** The view of all data directories. */
export function Disks() {
  const live = useLive((signal) => get('/disks', {}, signal), []);
  const commands = useCommands(live.reload);
  return h(
    View,
    { title: 'Disks' },
    h(Problems, { type: 'cluster' }),
    h(Problems, { code: 'holding_events' }),
    commands.output,
    h(Loaded, { live }, ({ disks, unavailable_nodes: nodes }) => [
      h(UnavailableNodes, { nodes }),
      namesOf(disks).map((name, index) => h(Disk, { key: name, name, disk: disks[index], commands })),
      h(
        'p',
        { class: 'muted' },
        'Sizes count every replica in a directory. Journals hold a second copy of recent events, and shrink by themselves after a checkpoint.',
        ' Never delete files by hand. To limit the growth of a topic, change its retention, which waits for the jobs of its queues.',
        ' Event ids stay for the deduplication window, even if their events are deleted.',
      ),
    ]),
  );
}

/** @param {{name: string, disk: !DiskUsage, commands: ?}} properties */
function Disk({ name, disk, commands }) {
  const deleteButton = (topic) =>
    commands.button('Delete events', () => deleteEventsCommand(topic.cluster, topic.name), {
      'aria-label': `Delete events of ${topic.name}`,
    });
  const columns = [
    { name: 'topic', show: (topic) => h('a', { href: link(['topic', topic.cluster, topic.name, 'settings']) }, topic.name) },
    ...clusterColumn(disk.largest_topics),
    { name: 'on disk', isNumber: true, show: (topic) => bytes(topic.size_bytes) },
    { name: 'actions', isActions: true, show: (topic) => canOperate() && topic.can_delete_events && deleteButton(topic) },
  ];
  return h(
    Section,
    { title: h('code', null, name) },
    h('p', null, `${bytes(disk.free_bytes)} of ${bytes(disk.total_bytes)} is free. Publishing requires ${bytes(disk.reserve_bytes)}.`),
    h(Stats, {
      stats: [
        ['Events and ids', bytes(disk.event_bytes)],
        ['Journals', bytes(disk.journal_bytes)],
        ['Checkpoints', bytes(disk.checkpoint_bytes)],
        ['Other files of Ottla', bytes(disk.other_bytes)],
        ['Rest of the disk', bytes(Math.max(0, disk.total_bytes - disk.free_bytes - usedByOttla(disk)))],
      ],
    }),
    h(Rows, {
      label: `Largest topics in ${name}`,
      columns,
      rows: disk.largest_topics,
      keyOf: (topic) => `${topic.cluster}/${topic.name}`,
      isShort: true,
      empty: 'No topic has events here.',
    }),
  );
}
