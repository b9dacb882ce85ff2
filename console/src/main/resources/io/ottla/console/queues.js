/** The queue and webhook views: event counts, pausing, and dead letters. */

import { get, pathOf, send, sendJson } from './api.js';
import { eventRef } from './event.js';
import { age, duration, number, pluralize } from './format.js';
import { parseEvents } from './json.js';
import { useAction, useLive } from './live.js';
import { canManageQueue } from './permissions.js';
import { h, useState } from './preact.js';
import { link } from './route.js';
import { clusterColumn, Rows, Table } from './table.js';
import { Badge, Dialog, ErrorNotice, Form, Loaded, Section, Stats, View } from './ui.js';

const COUNTS = [['new', 'New'], ['in_flight', 'In flight'], ['scheduled', 'Scheduled'], ['retrying', 'Retrying'], ['dead', 'Dead']];
const LOSSES = [['expired', 'Expired'], ['dropped', 'Dropped']];
const MAX_DEAD_LETTERS = 50;
const VALUE_CHARS = 60;

function queueStatus(queue) {
  if (queue.paused) {
    return { tone: 'idle', text: 'Paused' };
  }
  if (queue.blocked_by.length > 0) {
    return { tone: 'warning', text: 'Blocked' };
  }
  if (queue.dead > 0 || queue.retrying > 0) {
    return { tone: 'warning', text: queue.dead > 0 ? 'Dead letters' : 'Retrying' };
  }
  return { tone: 'good', text: 'Enabled' };
}

const oldestMs = (queue) => queue.oldest_at && Math.max(0, Date.now() - Date.parse(queue.oldest_at));

function describeRetryPolicy(queue) {
  const backoff = queue.retry_backoff_ms === 0 ? 'immediately' : `after ${duration(queue.retry_backoff_ms)}, doubling up to ${duration(queue.retry_backoff_max_ms)}`;
  const retries = queue.max_deliveries > 1 ? ` Until then, it is retried ${backoff}.` : '';
  return `An event becomes a dead letter after ${pluralize(queue.max_deliveries, 'failed attempt')}.${retries}`;
}

function PauseButton({ queue, reload }) {
  const [run, state] = useAction(() => sendJson('PATCH', pathOf('queue', queue.name), { cluster: queue.cluster, paused: !queue.paused }).then(reload));
  const verb = queue.paused ? 'Resume' : 'Pause';
  return canManageQueue(queue) && [h('button', { type: 'button', 'aria-label': `${verb} ${queue.name}`, onClick: run }, verb), state.problem && h(ErrorNotice, { problem: state.problem })];
}

/** The view of all queues. */
export function Queues() {
  const live = useLive((signal) => get('/queue', {}, signal), []);
  const columns = [
    { name: 'queue', value: (queue) => queue.name, show: (queue) => [h('a', { href: link(['queue', queue.cluster, queue.name]) }, queue.name), queue.webhook && h('span', { class: 'muted' }, ' webhook')] },
    { name: 'status', value: (queue) => queueStatus(queue).text, show: (queue) => h(Badge, queueStatus(queue)) },
    ...COUNTS.map(([name, title]) => ({ name, title, isNumber: true, isMinor: name !== 'new', value: (queue) => queue[name], show: (queue) => number(queue[name]) })),
    { name: 'oldest', isNumber: true, isMinor: true, value: oldestMs, show: (queue) => age(oldestMs(queue)) },
    { name: 'owner', isMinor: true, value: (queue) => queue.owner },
    { name: 'topics', isMinor: true, value: (queue) => queue.topics.join(', ') },
    { name: 'actions', isMinor: true, value: (queue) => queue.paused, show: (queue) => h(PauseButton, { queue, reload: live.reload }) },
  ];
  const table = (rows) =>
    h(Table, {
      label: 'Queues',
      columns: [...columns, ...clusterColumn(rows)],
      rows,
      keyOf: (queue) => `${queue.cluster}/${queue.name}`,
      search: (queue) => `${queue.name} ${queue.topics.join(' ')}`,
      empty: 'No queues yet. Create one with: ottla queue create NAME TOPIC',
    });
  return h(View, { title: 'Queues' }, h(Loaded, { live }, (response) => table(response.queues)));
}

/** The view of one queue. */
export function Queue({ cluster, name }) {
  const live = useLive((signal) => get(pathOf('queue', name), { cluster }, signal), [], 2000);
  return h(
    View,
    { title: `Queue ${name}`, actions: live.value && [h(Badge, queueStatus(live.value)), h(PauseButton, { queue: live.value, reload: live.reload })] },
    h(Loaded, { live }, (queue) => [
      h(Stats, { stats: [...COUNTS, ...LOSSES.filter(([count]) => queue[count] > 0)].map(([count, title]) => [title, number(queue[count])]) }),
      h('p', { class: 'muted' }, describeRetryPolicy(queue)),
      queue.blocked_by.length > 0 && h(BlockingEvents, { queue }),
      queue.recent_failures.length > 0 && h(RecentFailures, { queue }),
      h(DeadLetters, { cluster, name, count: queue.dead, canManage: canManageQueue(queue), onChange: live.reload }),
    ]),
  );
}

const nameOf = (event) => `${event.topic} ${event.partition} / ${event.offset}`;

function eventColumn(cluster) {
  return { name: 'event', value: nameOf, show: (event) => h('a', { href: link(['topic', cluster, event.topic], { event: eventRef(event) }) }, nameOf(event)) };
}

function BlockingEvents({ queue }) {
  const columns = [
    eventColumn(queue.cluster),
    { name: 'deliveries', isNumber: true, value: (event) => event.deliveries },
    { name: 'due', value: (event) => event.due_at ?? 'now' },
  ];
  return h(
    Section,
    { title: 'Blocking events' },
    h(Rows, { label: 'Blocking events', columns, rows: queue.blocked_by, keyOf: nameOf }),
    h('p', { class: 'muted' }, 'Later events of these partitions wait. Run ottla queue discard to skip an event.'),
  );
}

function RecentFailures({ queue }) {
  const reasonOf = (failure) => failure.reason;
  const columns = [
    eventColumn(queue.cluster),
    { name: 'age', isMinor: true, value: (failure) => age(Math.max(0, Date.now() - Date.parse(failure.at))) },
    { name: 'reason', value: reasonOf },
  ];
  return h(Section, { title: 'Recent failures' }, h(Rows, { label: 'Recent failures', columns, rows: queue.recent_failures, keyOf: reasonOf }));
}

function DeadLetters({ cluster, name, count, canManage, onChange }) {
  const [toDiscard, setToDiscard] = useState(null);
  const live = useLive(async (signal) => {
    const response = await send('GET', pathOf('queue', name, 'dead'), { query: { cluster, max_events: MAX_DEAD_LETTERS }, signal });
    return parseEvents(await response.text(), 2);
  }, []);
  const [applyAction, state] = useAction(async (method, resource, deadLetters) => {
    await sendJson(method, pathOf('queue', name, resource), { cluster, events: deadLetters?.map(({ topic, partition, offset }) => ({ topic, partition, offset })) });
    setToDiscard(null);
    live.reload();
    onChange();
  });
  const button = (text, onClick) => canManage && h('button', { type: 'button', onClick }, text);
  const columns = [
    eventColumn(cluster),
    { name: 'value', isMinor: true, value: (event) => event.value, show: (event) => h('code', null, event.value?.slice(0, VALUE_CHARS) ?? 'bytes') },
    { name: 'deliveries', isNumber: true, isMinor: true, value: (event) => event.delivery },
    { name: 'reason', value: (event) => event.reason },
    { name: 'actions', value: nameOf, show: (event) => [button('Redrive', () => applyAction('POST', 'redrive', [event])), ' ', button('Discard', () => setToDiscard(event))] },
  ];
  return h(
    Section,
    { title: 'Dead letters', actions: count > 0 && button('Redrive all', () => applyAction('POST', 'redrive')) },
    state.problem && !toDiscard && h(ErrorNotice, { problem: state.problem }),
    h(Loaded, { live }, ({ events }) => (events.length ? h(Rows, { label: 'Dead letters', columns, rows: events, keyOf: nameOf }) : h('p', { class: 'muted' }, 'No dead letters.'))),
    count > MAX_DEAD_LETTERS && h('p', { class: 'muted' }, `Showing the first page of ${pluralize(count, 'dead letter')}. Run ottla queue dead to list them all.`),
    toDiscard &&
      h(
        Dialog,
        { title: `Discard ${nameOf(toDiscard)}`, onClose: () => setToDiscard(null) },
        h(Form, { submitLabel: 'Discard permanently', kind: 'danger', run: () => applyAction('DELETE', 'dead', [toDiscard]), state }, h('p', null, 'This event will not be redelivered. It remains in its topic.')),
      ),
  );
}
