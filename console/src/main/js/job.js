/** One job, which is an event as a queue or webhook sees it: its states, commands and history. */

import { getEvents, MAX_LIMIT, pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { eventRef, isTombstone, jobRef, Key, parseJobRef, requireSameEvent, Value } from './event.js';
import { number, pluralize, timeToSecond } from './format.js';
import { NO_POLLING, useLive } from './live.js';
import { canManage } from './permissions.js';
import { h } from './preact.js';
import { whilePaused } from './queue-limits.js';
import { resend } from './resend.js';
import { link, pushQuery, updateQuery } from './route.js';
import { AS_TIME } from './times.js';
import { Badge, Dialog, Loaded, Notice, PropertyList } from './ui.js';

/** The states of a job by their API names. Those with a text for an `empty` list can be listed, and the queue has a counter for them. */
export const JOB_STATES = [
  { name: 'ready', text: 'Ready', tone: 'active', empty: 'Nothing is waiting for its first attempt.' },
  { name: 'scheduled', text: 'Scheduled', tone: 'active', empty: 'Nothing is scheduled for later.' },
  { name: 'in_flight', text: 'In flight', tone: 'active', empty: 'Nothing is being processed.' },
  { name: 'retrying', text: 'Retrying', tone: 'warning', empty: 'Nothing is waiting for a retry.' },
  { name: 'blocked', text: 'Blocked', tone: 'warning', empty: 'Nothing is waiting for an earlier event of its key.' },
  {
    name: 'unscanned',
    text: 'Unscanned',
    tone: 'active',
    empty: 'The key and filter of every event have been examined.',
  },
  { name: 'dead', text: 'Dead', tone: 'error', empty: 'No dead letters.' },
  { name: 'cancelled', text: 'Cancelled', tone: 'idle' },
  { name: 'finished', text: 'Finished', tone: 'idle' },
];

/** How a finished or cancelled job left its queue, by the API's names. */
const OUTCOMES = {
  succeeded: { tone: 'good', text: 'Succeeded' },
  cancelled: { tone: 'idle', text: 'Cancelled' },
  discarded: { tone: 'error', text: 'Discarded' },
  filtered: { tone: 'idle', text: 'Filtered' },
  unknown: { tone: 'idle', text: 'Unknown' },
};

/** Returns the id that a job or an attempt's event was published with, or else its position. */
export function jobName(job) {
  return job.id || job.headers?.['ottla-id'] || `${job.topic} ${job.partition} / ${job.offset}`;
}

/** A button that opens the details of a job. */
export function JobLink({ job }) {
  return h('button', { type: 'button', class: 'plain link', onClick: () => pushQuery({ job: jobRef(job) }) }, jobName(job));
}

/** Fetches a page of the queue's jobs, keeping their values as raw JSON text. */
export function fetchJobs(queue, query, signal = undefined) {
  return getEvents(pathOf('queue', queue.name, 'jobs'), { cluster: queue.cluster, ...query }, signal);
}

/** Warns of the jobs that a response has left out. `ranges` is its field `unreadable`. */
export function UnreadableJobs({ ranges }) {
  const describe = ({ count, first_offset, last_offset, topic, partition }) =>
    `${pluralize(count, 'job')} at offsets ${first_offset} to ${last_offset} of ${topic}-${partition}`;
  return (
    ranges.length > 0 && h(Notice, { tone: 'warning' }, `Skipped, because their events cannot be read: ${ranges.map(describe).join(', ')}.`)
  );
}

/** Returns the buttons for the commands that the job's state and the user's permissions allow. */
export function jobButtons(commands, queue, job) {
  if (!canManage(queue) || job.state === 'in_flight') {
    return [];
  }
  if (job.outcome) {
    return [runAgainButton(commands, queue, job)];
  }
  return job.state === 'dead' ? deadLetterButtons(commands, queue, job) : waitingJobButtons(commands, queue, job);
}

function runAgainButton(commands, queue, job) {
  const { topic, partition, offset } = job;
  return commands.button('Run again', {
    title: `Run ${jobName(job)} again`,
    text: 'This event will be delivered again, but not before the due time with which it was published.',
    submitLabel: 'Resend the event',
    perform: () => resend(queue, { topic, partition, offset }).then(() => `${jobName(job)} is in the queue again.${whilePaused(queue)}`),
  });
}

function deadLetterButtons(commands, queue, job) {
  const { topic, partition, offset } = job;
  const settle = (resource, message) =>
    planned(
      (guard) => sendJson('POST', pathOf('queue', queue.name, resource), { cluster: queue.cluster, topic, partition, offset, ...guard }),
      ({ count, filtered }) => {
        if (count === 0) {
          return `Event ${jobName(job)} is no longer a dead letter.`;
        }
        return filtered ? `The filter removed ${jobName(job)}, which will not run.` : message;
      },
    );
  return [
    commands.button('Redrive', {
      title: `Redrive ${jobName(job)}`,
      submitLabel: 'Redrive now',
      routineKinds: ['jobs_changed', 'queue_paused'],
      ...settle('redrive', `Redrove ${jobName(job)}.${whilePaused(queue)}`),
    }),
    commands.button('Discard', {
      title: `Discard ${jobName(job)}`,
      text: 'The event remains in its topic.',
      submitLabel: 'Discard permanently',
      kind: 'danger',
      ...settle('discard', `Discarded ${jobName(job)}.`),
    }),
  ];
}

function waitingJobButtons(commands, queue, job) {
  const { topic, partition, offset } = job;
  const post = (resource, fields) =>
    sendJson('POST', pathOf('queue', queue.name, resource), { cluster: queue.cluster, topic, partition, offset, ...fields });
  const isDelayed = job.state === 'scheduled' || job.state === 'retrying';
  return [
    isDelayed &&
      commands.button('Run now', {
        title: `Run ${jobName(job)} now`,
        text: 'This event will be delivered without waiting for its due time.',
        submitLabel: 'Run',
        perform: () => post('reschedule', { delay_ms: 0 }).then(() => `${jobName(job)} is due now.${whilePaused(queue)}`),
      }),
    commands.button('Reschedule', {
      title: `Reschedule ${jobName(job)}`,
      submitLabel: 'Save',
      fields: [{ name: 'due_at', label: 'Due time', ...AS_TIME, input: { required: true, isFuture: true } }],
      perform: async (fields) => `${jobName(job)} is due at ${timeToSecond((await post('reschedule', fields)).due_at)}.`,
    }),
    commands.button(queue.webhook ? 'Cancel delivery' : 'Cancel job', {
      title: `Cancel ${jobName(job)}`,
      text: 'The event remains in its topic.',
      submitLabel: 'Cancel permanently',
      kind: 'danger',
      ...planned(
        (guard) => post('cancel', guard),
        () => `Cancelled ${jobName(job)}.`,
      ),
    }),
  ];
}

/** Shows the job with a `reference` from `jobRef`, or else the jobs that were published with `id`. */
export function JobDialog({ queue, reference, id, onChange }) {
  const { topic, partition, offset, uid } = reference ? parseJobRef(reference) : {};
  const load = async (signal) => {
    // An id never selects more jobs than fit on the largest page.
    const { events, unreadable = [] } = await fetchJobs(queue, reference ? { topic, partition, offset } : { id, limit: MAX_LIMIT }, signal);
    if (!reference && events.length === 1 && unreadable.length === 0) {
      updateQuery({ id: '', job: jobRef(events[0]) }); // a later event may have the same id
      return null;
    }
    events.forEach((event) => requireSameEvent(event, uid));
    return { jobs: events, unreadable };
  };
  const live = useLive(load, [], reference ? 2000 : NO_POLLING);
  const commands = useCommands(() => {
    live.reload();
    onChange();
  });
  const details = (found) => (reference ? h(JobDetails, { queue, job: found.jobs[0], commands }) : h(JobChoice, found));
  return h(
    Dialog,
    {
      title: `${queue.webhook ? 'Event' : 'Job'} ${jobName(live.value?.jobs[0] ?? { id, topic, partition, offset })}`,
      isWide: true,
      onClose: () => pushQuery({ job: '', id: '' }),
    },
    commands.output,
    h(Loaded, { live }, details),
  );
}

/** Shows the outcome of a job if it has one, and otherwise its state. */
function StateBadge({ job }) {
  const badge = job.outcome ? OUTCOMES[job.outcome] : JOB_STATES.find(({ name }) => name === job.state);
  return h(Badge, badge ?? { tone: 'idle', text: job.outcome ?? job.state });
}

function JobChoice({ jobs, unreadable }) {
  const itemOf = (job) => h('li', { key: jobRef(job) }, h(JobLink, { job: { ...job, headers: {} } }), ' ', h(StateBadge, { job }));
  return [
    h(UnreadableJobs, { ranges: unreadable }),
    h('p', null, jobs.length > 1 ? 'Several events were published with this id.' : 'One readable event was published with this id.'),
    h('ul', { class: 'plain' }, jobs.map(itemOf)),
  ];
}

function JobDetails({ queue, job, commands }) {
  const items = [
    [
      job.outcome ? 'Outcome' : 'State',
      [h(StateBadge, { job }), job.outcome === 'unknown' && h('div', { class: 'hint' }, 'The queue no longer knows how this job ended.')],
    ],
    ['Key', h(Key, { event: job })],
    job.delivery > 0 && ['Attempts', `${number(job.delivery)} of ${number(queue.max_deliveries)}`],
    job.lease_expires_at && ['Lease expires', timeToSecond(job.lease_expires_at)],
    [
      'Event',
      h(
        'a',
        { href: link(['topic', queue.cluster, job.topic], { event: eventRef(job) }) },
        `${job.topic} ${job.partition} / ${job.offset}`,
      ),
    ],
    job.last_error && !job.history.some(({ reason }) => reason === job.last_error) && ['Last error', job.last_error],
  ];
  return [
    h(
      'div',
      { class: 'cards' },
      h('div', null, h(PropertyList, { items }), !isTombstone(job) && h(Value, { event: job })),
      h(History, { job }),
    ),
    h('div', { class: 'actions' }, jobButtons(commands, queue, job)),
  ];
}

/** Returns the tone and the text of an entry in a job's history. */
function describeEntry({ type, delivery }) {
  const descriptions = {
    published: { tone: 'active', text: 'Published' },
    failed: { tone: 'warning', text: `Attempt ${delivery} failed` },
    dead_lettered: { tone: 'error', text: 'Became a dead letter' },
    postponed: { tone: 'active', text: 'Postponed by a worker' },
    rescheduled: { tone: 'active', text: 'Rescheduled' },
    redriven: { tone: 'active', text: 'Redriven' },
    cancelled: { tone: 'idle', text: 'Cancelled' },
    discarded: OUTCOMES.discarded,
    accepted: { tone: 'good', text: `Attempt ${delivery} succeeded` },
    due: { tone: 'idle', text: 'Next attempt' },
  };
  return descriptions[type] ?? { tone: 'idle', text: type };
}

function History({ job }) {
  const entries = [
    { type: 'published', at: job.timestamp },
    ...job.history,
    job.due_at && { type: 'due', at: job.due_at },
    job.outcome === 'discarded' && { type: 'discarded' }, // the queue does not store when
  ].filter(Boolean);
  const itemOf = (entry) => {
    const { tone, text } = describeEntry(entry);
    return h(
      'li',
      { class: tone },
      h('strong', null, text),
      ' ',
      entry.at && h('small', null, timeToSecond(entry.at)),
      entry.reason && h('code', null, entry.reason),
    );
  };
  return h('div', null, h('h3', null, 'History'), h('ol', { class: 'timeline', 'aria-label': 'History' }, entries.map(itemOf)));
}
