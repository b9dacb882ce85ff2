/** Queues and webhooks: their numbers, a switch to pause each, and the dead letters of one. */

import { h, useState } from './preact.js';
import { change, get, pathOf, send } from './api.js';
import { addressOf } from './event.js';
import { age, counted, number } from './format.js';
import { parseEvents } from './json.js';
import { useAction, useLive } from './live.js';
import { mayOperate } from './rights.js';
import { link } from './route.js';
import { Rows, Table, clusterColumn } from './table.js';
import { Badge, Dialog, Form, Loaded, Refusal, Section, Stats, View } from './ui.js';

const COUNTS = [['new', 'New'], ['in_flight', 'In work'], ['waiting', 'Waiting'], ['dead', 'Dead']];
const LETTERS_SHOWN = 50;
const VALUE_CHARS = 60;

function queueStatus(queue) {
  if (queue.paused) {
    return { tone: 'idle', text: 'Paused' };
  }
  if (queue.failing || queue.dead > 0) {
    return { tone: 'warning', text: queue.failing ? 'Failing' : 'Dead letters' };
  }
  return { tone: 'good', text: 'Open' };
}

const oldestMs = (queue) => queue.oldest_at && Math.max(0, Date.now() - Date.parse(queue.oldest_at));

function PauseButton({ queue, reload }) {
  const [run, state] = useAction(() => change('PATCH', pathOf('queue', queue.name), { cluster: queue.cluster, paused: !queue.paused }).then(reload));
  const verb = queue.paused ? 'Resume' : 'Pause';
  return mayOperate() && [h('button', { type: 'button', 'aria-label': `${verb} ${queue.name}`, onClick: run }, verb), state.problem && h(Refusal, { problem: state.problem })];
}

/** The view of all queues. */
export function Queues() {
  const live = useLive((signal) => get('/queue', {}, signal), []);
  const columns = [
    { name: 'queue', value: (queue) => queue.name, show: (queue) => [h('a', { href: link(['queue', queue.cluster, queue.name]) }, queue.name), queue.webhook && h('span', { class: 'quiet' }, ' webhook')] },
    { name: 'status', value: (queue) => queueStatus(queue).text, show: (queue) => h(Badge, queueStatus(queue)) },
    ...COUNTS.map(([name, title]) => ({ name, title, isNumber: true, isMinor: name !== 'new', value: (queue) => queue[name], show: (queue) => number(queue[name]) })),
    { name: 'oldest', isNumber: true, isMinor: true, value: oldestMs, show: (queue) => age(oldestMs(queue)) },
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
      empty: 'There is no queue yet. Create one with: ottla queue create NAME TOPIC',
    });
  return h(View, { title: 'Queues' }, h(Loaded, { live }, (answer) => table(answer.queues)));
}

/** The view of one queue. */
export function Queue({ cluster, name }) {
  const live = useLive((signal) => get(pathOf('queue', name), { cluster }, signal), [], 2000);
  return h(
    View,
    { title: `Queue ${name}`, actions: live.value && [h(Badge, queueStatus(live.value)), h(PauseButton, { queue: live.value, reload: live.reload })] },
    h(Loaded, { live }, (queue) => [
      h(Stats, { stats: COUNTS.map(([count, title]) => [title, number(queue[count])]) }),
      h(DeadLetters, { cluster, name, count: queue.dead, onChange: live.reload }),
    ]),
  );
}

function DeadLetters({ cluster, name, count, onChange }) {
  const [doomed, setDoomed] = useState(null);
  const live = useLive(async (signal) => {
    const response = await send('GET', pathOf('queue', name, 'dead'), { query: { cluster, max_events: LETTERS_SHOWN }, signal });
    return parseEvents(await response.text(), 2);
  }, []);
  const [settle, state] = useAction(async (method, what, letters) => {
    await change(method, pathOf('queue', name, what), { cluster, events: letters?.map(({ topic, partition, offset }) => ({ topic, partition, offset })) });
    setDoomed(null);
    live.reload();
    onChange();
  });
  const button = (text, onClick) => mayOperate() && h('button', { type: 'button', onClick }, text);
  const nameOf = (event) => `${event.topic} ${addressOf(event)}`;
  const columns = [
    { name: 'event', value: nameOf, show: (event) => h('a', { href: link(['topic', cluster, event.topic], { event: addressOf(event) }) }, nameOf(event)) },
    { name: 'value', isMinor: true, value: (event) => event.value, show: (event) => h('code', null, event.value?.slice(0, VALUE_CHARS) ?? 'bytes') },
    { name: 'deliveries', isNumber: true, isMinor: true, value: (event) => event.delivery },
    { name: 'reason', value: (event) => event.reason },
    { name: 'actions', value: nameOf, show: (event) => [button('Send again', () => settle('POST', 'redrive', [event])), ' ', button('Discard', () => setDoomed(event))] },
  ];
  return h(
    Section,
    { title: 'Dead letters', actions: count > 0 && button('Send all again', () => settle('POST', 'redrive')) },
    state.problem && !doomed && h(Refusal, { problem: state.problem }),
    h(Loaded, { live }, ({ events }) => (events.length ? h(Rows, { label: 'Dead letters', columns, rows: events, keyOf: nameOf }) : h('p', { class: 'quiet' }, 'There are none.'))),
    count > LETTERS_SHOWN && h('p', { class: 'quiet' }, `These are the first of ${counted(count, 'dead letter')}. The command ottla queue dead prints all.`),
    doomed &&
      h(
        Dialog,
        { title: `Discard ${nameOf(doomed)}`, onClose: () => setDoomed(null) },
        h(Form, { send: 'Discard for good', kind: 'danger', run: () => settle('DELETE', 'dead', [doomed]), state }, h('p', null, 'No worker will get this event. It stays in its topic.')),
      ),
  );
}
