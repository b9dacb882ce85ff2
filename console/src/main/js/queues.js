/** Queue lists. */

import { getAll } from './api.js';
import { useCommands } from './commands.js';
import { age, msSince, number } from './format.js';
import { useLive } from './live.js';
import { can, canManage, noneYet } from './permissions.js';
import { h } from './preact.js';
import { backlogOf, bySeverity, conditionOf, severityOf } from './queue-health.js';
import { createCommand, pauseButton, useNameFields } from './queue-settings.js';
import { link } from './route.js';
import { clusterColumn, Table } from './table.js';
import { Badge, Loaded, View } from './ui.js';

/** Returns a column with the number of jobs in a state, which links to these jobs. */
function countColumn(state) {
  const show = (queue) =>
    queue[state] > 0
      ? h('a', { href: link(['queue', queue.cluster, queue.name, state]) }, number(queue[state]))
      : h('span', { class: 'muted' }, '0');
  return { name: state, title: state.replace('_', ' '), isNumber: true, isMinor: true, value: (queue) => queue[state], show };
}

/** The columns common to all queue lists. */
export const QUEUE_COLUMNS = [
  {
    name: 'queue',
    value: (queue) => queue.name,
    show: (queue) => h('a', { href: link(['queue', queue.cluster, queue.name]) }, queue.name),
  },
  { name: 'status', value: severityOf, show: (queue) => h(Badge, conditionOf(queue)) },
  { name: 'backlog', isNumber: true, value: backlogOf, format: number },
];

/** The further columns of a full-width list. */
export const QUEUE_COUNT_COLUMNS = ['in_flight', 'retrying', 'scheduled', 'dead'].map(countColumn);

/** The view of all queues, without webhooks. */
export function Queues() {
  const live = useLive(async (signal) => bySeverity((await getAll('/queue', 'queues', { webhooks: false }, signal)).queues), []);
  const commands = useCommands(live.reload);
  const create = createCommand('queue', useNameFields());
  const columnsOf = (rows) => [
    ...QUEUE_COLUMNS,
    ...QUEUE_COUNT_COLUMNS,
    { name: 'oldest', isNumber: true, isMinor: true, value: (queue) => msSince(queue.oldest_at), format: age },
    { name: 'owner', isMinor: true, value: (queue) => queue.owner },
    { name: 'topics', isMinor: true, value: (queue) => queue.topics.join(', ') },
    ...clusterColumn(rows),
    { name: 'actions', isActions: true, isMinor: true, show: (queue) => canManage(queue) && pauseButton(commands, queue) },
  ];
  return h(
    View,
    { title: 'Queues', actions: can('create_queue') && commands.button('Create a queue', create, { class: 'main' }) },
    commands.output,
    h(Loaded, { live }, (rows) =>
      h(Table, {
        label: 'Queues',
        columns: columnsOf(rows),
        rows,
        keyOf: (queue) => `${queue.cluster}/${queue.name}`,
        search: (queue) => `${queue.name} ${queue.topics.join(' ')} ${queue.owner} ${conditionOf(queue).text}`,
        empty: noneYet('queues', 'A queue hands the events of a topic to workers as jobs, and retries those that fail.'),
      }),
    ),
  );
}
