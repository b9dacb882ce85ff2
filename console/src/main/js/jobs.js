/** The list of a queue's jobs in one state. */

import { useCommands } from './commands.js';
import { preview } from './event-list.js';
import { jobRef, keyText } from './event.js';
import { Conditions, hasConditions, OtherErrors, selectionButtons, selectorOf } from './job-selection.js';
import { fetchJobs, jobButtons, JobLink, UnreadableJobs } from './job.js';
import { PAGE_SIZE, PagedTable, SearchForm } from './pagination.js';
import { h, useState } from './preact.js';
import { pushQuery, useRoute } from './route.js';
import { RelativeTime } from './ui.js';

/** Fetches a full page, although the server may return short ones. */
async function fetchPage(queue, selector, cursor, signal) {
  const rows = [];
  const unreadable = [];
  let next = cursor;
  do {
    const page = await fetchJobs(queue, { ...selector, cursor: next, limit: PAGE_SIZE - rows.length }, signal);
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
      ? { name: 'last error', isFlexible: true, show: (job) => job.last_error && h('div', { class: 'prose' }, job.last_error) }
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

/** Lists the jobs in a state, which is an element of `JOB_STATES`, that meet the conditions in the URL. */
export function Jobs({ queue, state, onChange }) {
  const [commandCount, setCommandCount] = useState(0);
  const commands = useCommands(() => {
    setCommandCount((count) => count + 1);
    onChange();
  });
  const selector = selectorOf(state.name, useRoute().query);
  return [
    h(
      SearchForm,
      { label: queue.webhook ? 'Event id' : 'Job id', onSearch: (id) => id && pushQuery({ id }) },
      selectionButtons(commands, queue, selector),
    ),
    commands.output,
    h(Conditions, { selector }),
    selector.error && state.name === 'dead' && h(OtherErrors, { queue, selector }),
    h(PagedTable, {
      key: JSON.stringify(selector),
      label: `${state.text} jobs`,
      columns: columnsOf(queue, state.name, commands),
      keyOf: jobRef,
      empty: hasConditions(selector) ? 'No job meets these conditions.' : state.empty,
      revision: `${commandCount} ${queue[state.name]}`,
      load: (cursor, signal) => fetchPage(queue, selector, cursor, signal),
    }),
  ];
}
