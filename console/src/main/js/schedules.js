/** Schedules, which publish an event at the times of a cron expression. */

import { getAll, newIdempotencyKey, pathOf, Problem, send } from './api.js';
import { AS_HEADERS, useCommands } from './commands.js';
import { DeleteSection } from './delete.js';
import { eventRef, headersOf, isTombstone, Key, Tombstone, Value } from './event.js';
import { capitalize, msSince, pluralize, timeToSecond } from './format.js';
import { jsonErrorOf, parseEvents } from './json.js';
import { useLive } from './live.js';
import { can, canManage, noneYet } from './permissions.js';
import { h } from './preact.js';
import { Problems } from './problems.js';
import { useNameFields } from './queue-settings.js';
import { link, navigate } from './route.js';
import { clusterColumn, Table } from './table.js';
import { zoneName } from './times.js';
import { Badge, Loaded, PropertyCard, PropertyList, RelativeTime, Section, View } from './ui.js';

const FIELDS = [
  {
    name: 'cron',
    label: 'Cron expression',
    isHalfWidth: true,
    input: { required: true, placeholder: '30 2 * * *', hint: 'Minute, hour, day of the month, month and day of the week.' },
  },
  { name: 'time_zone', label: 'Time zone', isHalfWidth: true, input: { required: true, hint: 'A name such as Europe/Berlin.' } },
  { name: 'topic', label: 'Topic', isHalfWidth: true, input: { required: true } },
  { name: 'key', label: 'Key', isHalfWidth: true, parse: (text) => text || null, input: { placeholder: 'None' } },
  { name: 'value', label: 'Value', input: { rows: 3, required: true, hint: 'Any JSON.' } },
  { name: 'headers', label: 'Headers', ...AS_HEADERS, input: { rows: 2, hint: 'One “name: value” per line.' } },
];

/** Fetches a schedule, whose `value` is raw JSON text. */
async function fetchSchedule(cluster, name, signal) {
  const response = await send('GET', pathOf('schedule', name), { query: { cluster }, signal });
  return parseEvents(await response.text(), 1);
}

/** Sends the fields of a schedule, and returns the response. A `value` is JSON text, and is sent exactly as entered. */
async function sendFields(method, path, { value, ...others }) {
  const error = value !== undefined && jsonErrorOf(value);
  if (error) {
    throw new Problem(400, { field: 'value', detail: `This is not valid JSON: ${error}` });
  }
  const members = Object.entries(others).map(([name, each]) => `"${name}":${JSON.stringify(each)}`);
  const body = `{${[...members, ...(value === undefined ? [] : [`"value":${value}`])].join(',')}}`;
  const response = await send(method, path, { body, headers: { 'Content-Type': 'application/json' } });
  return response.json();
}

function createCommand(nameFields) {
  const values = { time_zone: 'UTC', value: '{}' };
  return {
    title: 'Create a schedule',
    submitLabel: 'Create',
    fields: [...nameFields, ...FIELDS],
    values,
    perform: async (fields) => {
      const created = await sendFields('POST', pathOf('schedule'), { ...values, ...fields });
      navigate(['schedule', created.cluster, created.name]);
    },
  };
}

/** All attempts from one dialog publish the same event. */
function runCommand({ cluster, name, topic }) {
  const request = { json: { cluster }, headers: newIdempotencyKey() };
  return {
    title: `Run ${name} now`,
    text: `This publishes one event to ${topic} in cluster ${cluster}. The times of the schedule are not affected.`,
    submitLabel: 'Run',
    perform: () => send('POST', pathOf('schedule', name, 'run'), request).then(() => `Published an event to ${topic}.`),
  };
}

function changeButtons(commands, schedule) {
  const { cluster, name, paused } = schedule;
  const alter = (changes) => sendFields('PATCH', pathOf('schedule', name), { cluster, ...changes });
  return [
    commands.button('Run now', async () => runCommand(schedule)),
    commands.button(paused ? 'Resume' : 'Pause', { perform: () => alter({ paused: !paused }).then(() => '') }),
    commands.button('Edit', {
      title: `Edit schedule ${name}`,
      submitLabel: 'Save',
      fields: FIELDS,
      values: schedule,
      perform: (changes) => alter(changes).then(() => 'The settings were saved.'),
    }),
  ];
}

/** @param {!ScheduleDocument} schedule */
function statusOf({ error, paused }) {
  if (error) {
    return { tone: 'error', text: 'Failing' };
  }
  return paused ? { tone: 'idle', text: 'Paused' } : { tone: 'good', text: 'Active' };
}

function timeColumn(name, timeOf) {
  return { name, value: (schedule) => msSince(timeOf(schedule)), show: (schedule) => h(RelativeTime, { at: timeOf(schedule) }) };
}

const COLUMNS = [
  {
    name: 'schedule',
    value: (schedule) => schedule.name,
    show: (schedule) => h('a', { href: link(['schedule', schedule.cluster, schedule.name]) }, schedule.name),
  },
  { name: 'status', value: (schedule) => statusOf(schedule).text, show: (schedule) => h(Badge, statusOf(schedule)) },
  { name: 'cron', isMinor: true, value: (schedule) => schedule.cron, show: (schedule) => h('code', null, schedule.cron) },
  { name: 'time zone', isMinor: true, value: (schedule) => schedule.time_zone },
  { name: 'topic', isMinor: true, value: (schedule) => schedule.topic },
  { ...timeColumn('last event', (schedule) => schedule.last_event?.scheduled_at), isMinor: true },
  timeColumn('next', (schedule) => schedule.next_times[0]),
];

/** The view of all schedules. */
export function Schedules() {
  const live = useLive(async (signal) => (await getAll(pathOf('schedule'), 'schedules', {}, signal)).schedules, []);
  const commands = useCommands(live.reload);
  const create = createCommand(useNameFields());
  return h(
    View,
    { title: 'Schedules', actions: can('produce') && commands.button('Create a schedule', create, { class: 'main' }) },
    commands.output,
    h('p', { class: 'hint' }, 'Experimental. A schedule publishes an event at the times of a cron expression.'),
    h(Loaded, { live }, (rows) =>
      h(Table, {
        label: 'Schedules',
        columns: [...COLUMNS, ...clusterColumn(rows)],
        rows,
        keyOf: (schedule) => `${schedule.cluster}/${schedule.name}`,
        search: (schedule) => `${schedule.name} ${schedule.topic} ${statusOf(schedule).text}`,
        empty: noneYet('schedules', 'For a recurring job, let a schedule publish to the topic of a queue.'),
      }),
    ),
  );
}

/** The view of one schedule. */
export function Schedule({ cluster, name }) {
  const live = useLive((signal) => fetchSchedule(cluster, name, signal), [], 2000);
  const commands = useCommands(live.reload);
  const schedule = live.value;
  const deletion = {
    noun: 'schedule',
    name,
    path: pathOf('schedule', name),
    cluster,
    hasPlan: false,
    summary: 'The schedule will publish no more events. Those that it has published remain in the topic.',
    onDeleted: () => navigate(['schedules']),
  };
  return h(
    View,
    {
      title: `Schedule ${name}`,
      status: schedule && h(Badge, statusOf(schedule)),
      actions: schedule && canManage(schedule) && changeButtons(commands, schedule),
    },
    commands.output,
    h(Loaded, { live }, () => [
      h(Problems, { cluster, type: 'schedule', name, version: schedule.error }),
      h(
        'div',
        { class: 'columns' },
        h(Section, { title: 'Times' }, h(PropertyCard, { items: timeProperties(schedule) })),
        h(Section, { title: 'Event' }, h(EventCard, { schedule })),
      ),
      canManage(schedule) && h(DeleteSection, deletion),
    ]),
  );
}

/** @param {!ScheduleDocument} schedule */
function timeProperties({ cluster, cron, time_zone: timeZone, next_times: nextTimes, last_event: lastEvent, error }) {
  const itemOf = (at) => h('div', { key: at }, timeToSecond(at), ' ', h('small', null, h(RelativeTime, { at })));
  return [
    ['Cron expression', h('code', null, cron)],
    ['Time zone', timeZone],
    [
      'Next times',
      nextTimes.length > 0 ? [nextTimes.map(itemOf), h('small', null, `In ${zoneName()}. The cron expression is in ${timeZone}.`)] : 'None',
    ],
    ['Last event', lastEvent ? h(LastEvent, { cluster, event: lastEvent }) : 'None'],
    error && ['Error', h('strong', { class: 'failed' }, `${capitalize(error)}.`)],
  ];
}

function LastEvent({ cluster, event }) {
  return [
    h('a', { href: link(['topic', cluster, event.topic], { event: eventRef(event) }) }, timeToSecond(event.scheduled_at)),
    ' ',
    h('small', null, h(RelativeTime, { at: event.scheduled_at })),
    event.missed > 0 && h('div', null, `It also stands for ${pluralize(event.missed, 'missed time')}.`),
  ];
}

/** The event that a schedule publishes. Its `headers` are null if the user may not see its content. */
function EventCard({ schedule }) {
  const content = schedule.headers
    ? [
        ['Key', h(Key, { event: schedule })],
        ...headersOf(schedule).map(({ name, value }) => [`Header ${name}`, h('code', { dir: 'auto' }, value)]),
        isTombstone(schedule) && ['Value', h(Tombstone)],
      ]
    : [['Content', 'You are not permitted to see it.']];
  const topic = h('a', { href: link(['topic', schedule.cluster, schedule.topic]) }, schedule.topic);
  return h(
    'div',
    { class: 'card' },
    h(PropertyList, { items: [['Topic', topic], ['Owner', schedule.owner], ...content] }),
    !isTombstone(schedule) && h(Value, { event: schedule }),
  );
}
