/** The list of a queue's jobs in one state. */

import { pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { preview } from './event-list.js';
import { keyText } from './event.js';
import { pluralize } from './format.js';
import { fetchJobs, jobButtons, JobLink, jobRef, UnreadableJobs } from './job.js';
import { PAGE_SIZE, PagedTable, SearchForm } from './pagination.js';
import { canManageQueue } from './permissions.js';
import { h, useState } from './preact.js';
import { updateQuery } from './route.js';
import { RelativeTime } from './ui.js';

/** Fetches a full page, although the server may return short ones. */
async function fetchPage(queue, state, cursor, signal) {
  const rows = [];
  const unreadable = [];
  let next = cursor;
  do {
    const page = await fetchJobs(queue, { state, cursor: next, limit: PAGE_SIZE - rows.length }, signal);
    rows.push(...page.events);
    unreadable.push(...(page.unreadable ?? []));
    next = page.next_cursor;
  } while (next && rows.length < PAGE_SIZE);
  return { rows, next, warning: unreadable.length > 0 && h(UnreadableJobs, { ranges: unreadable }) };
}

function columnsOf(queue, state, commands) {
  const hasFailed = state === 'retrying' || state === 'dead';
  const isDelayed = state === 'retrying' || state === 'scheduled';
  const timeColumn = (name, timeOf) => ({ name, show: (job) => h(RelativeTime, { at: timeOf(job) }) });
  return [
    { name: queue.webhook ? 'event' : 'job', show: (job) => h(JobLink, { job }) },
    { name: 'key', show: (job) => keyText(job) !== null && h('code', { dir: 'auto' }, keyText(job)) },
    hasFailed
      ? { name: 'last error', isFlexible: true, value: (job) => job.last_error }
      : { name: 'value', isFlexible: true, show: (job) => h('code', { dir: 'auto' }, preview(job)) },
    (hasFailed || state === 'in_flight') && {
      name: 'attempts',
      isNumber: true,
      value: (job) => `${job.delivery} of ${queue.max_deliveries}`,
    },
    isDelayed ? timeColumn('due', (job) => job.due_at ?? Date.now()) : timeColumn('published', (job) => job.timestamp),
    state === 'in_flight'
      ? timeColumn('lease expires', (job) => job.lease_expires_at)
      : { name: 'actions', isActions: true, show: (job) => jobButtons(commands, queue, job) },
  ].filter(Boolean);
}

function allDeadLettersButtons(commands, queue) {
  const settle = async (resource, verb) => {
    const { count } = await sendJson('POST', pathOf('queue', queue.name, resource), { cluster: queue.cluster, all: true });
    return `${verb} ${pluralize(count, 'dead letter')}.`;
  };
  return [
    commands.button('Redrive all', {
      title: 'Redrive all dead letters',
      text: `${pluralize(queue.dead, 'dead letter')} will be delivered again.`,
      submitLabel: 'Redrive now',
      perform: () => settle('redrive', 'Redrove'),
    }),
    commands.button('Discard all', {
      title: 'Discard all dead letters',
      text: `${pluralize(queue.dead, 'dead letter')} will not be redelivered. The events remain in their topics.`,
      submitLabel: 'Discard permanently',
      kind: 'danger',
      perform: () => settle('discard', 'Discarded'),
    }),
  ];
}

/** Lists the jobs in a state, which is an element of `JOB_STATES`. */
export function Jobs({ queue, state, onChange }) {
  const [commandCount, setCommandCount] = useState(0);
  const commands = useCommands(() => {
    setCommandCount((count) => count + 1);
    onChange();
  });
  const offersAll = state.name === 'dead' && queue.dead > 0 && canManageQueue(queue);
  return [
    h(
      SearchForm,
      { label: queue.webhook ? 'Event id' : 'Job id', onSearch: (id) => updateQuery({ id }) },
      offersAll && allDeadLettersButtons(commands, queue),
    ),
    commands.output,
    h(PagedTable, {
      label: `${state.text} jobs`,
      columns: columnsOf(queue, state.name, commands),
      keyOf: jobRef,
      empty: state.empty,
      revision: `${commandCount} ${queue[state.name]}`,
      load: (cursor, signal) => fetchPage(queue, state.name, cursor, signal),
    }),
  ];
}
