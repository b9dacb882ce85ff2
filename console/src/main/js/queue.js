/** The view of one queue, and the parts that the view of a webhook shares with it. */

import { get, pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { jobRef, keyText } from './event.js';
import { age, msSince, number, pluralize } from './format.js';
import { DeadLettersByError } from './job-selection.js';
import { JobDialog, JobLink, JOB_STATES } from './job.js';
import { Jobs } from './jobs.js';
import { useLive } from './live.js';
import { SearchForm } from './pagination.js';
import { canManage } from './permissions.js';
import { h, useEffect, useRef } from './preact.js';
import { Problems } from './problems.js';
import { backlogOf, conditionOf } from './queue-health.js';
import { reasonsToWait } from './queue-limits.js';
import { alter, editCommand, pauseButton, QueueSettings, resourceOf, sourceProperties } from './queue-settings.js';
import { link, pushQuery, useRoute } from './route.js';
import { Rows } from './table.js';
import { QueueThroughput } from './traffic.js';
import { Badge, Loaded, PropertyCard, RelativeTime, Section, Stats, Tabs, View } from './ui.js';

/** The states whose tab a queue opens on if it has such jobs, in order of preference. */
const FIRST_TABS = ['dead', 'retrying'];

/** The view of one queue. A link that names a webhook is redirected to its view. */
export function Queue({ cluster, name, tab }) {
  const live = useLive((signal) => get(pathOf('queue', name), { cluster }, signal), [], 2000);
  const commands = useCommands(live.reload);
  const queue = live.value;
  // It is chosen once, so that the tab does not change while the user works in it.
  const firstTab = useRef(undefined);
  firstTab.current ??= queue && (FIRST_TABS.find((state) => queue[state] > 0) ?? 'ready');
  useEffect(() => {
    if (queue?.webhook) {
      location.replace(link(['webhook', cluster, name]));
    }
  }, [queue?.webhook]);
  return h(
    View,
    {
      title: `Queue ${name}`,
      status: queue && h(Badge, conditionOf(queue)),
      actions: queue &&
        canManage(queue) && [
          queue.held_until && !queue.paused && commands.button('End the hold', { perform: () => alter(queue, { paused: false }) }),
          pauseButton(commands, queue),
          commands.button('Edit', editCommand(queue)),
        ],
    },
    commands.output,
    h(
      Loaded,
      { live },
      () =>
        !queue.webhook && [
          h(QueueSummary, { queue, ...summaryOf(queue) }),
          h(QueueTabs, { queue, tab: tab ?? firstTab.current, onChange: live.reload }),
        ],
    ),
  );
}

function summaryOf(queue) {
  return {
    stats: [
      ['Backlog', number(backlogOf(queue))],
      ['Oldest due job', age(msSince(queue.oldest_at))],
      ['Succeeded', number(queue.accepted)],
      ['Dead letters', number(queue.dead)],
    ],
    properties: [
      ...sourceProperties(queue),
      ['Worker last seen', h(RelativeTime, { at: queue.last_worker_at })],
      ['Cluster', queue.cluster],
    ],
  };
}

/** Shows the problem of a queue, its statistics, any lost events, its main properties and its throughput. */
export function QueueSummary({ queue, stats, properties }) {
  const losses = [
    ['Expired', queue.expired],
    ['Dropped', queue.dropped],
    ['Discarded', queue.discarded],
    ['Filter errors', queue.filter_errors],
  ].filter(([, count]) => count > 0);
  const reasons = reasonsToWait(queue);
  return [
    h(Problems, { cluster: queue.cluster, type: resourceOf(queue), name: queue.name, version: conditionOf(queue).name }),
    conditionOf(queue).name === 'open_transaction' &&
      h('p', { class: 'hint' }, 'Jobs wait for a Kafka transaction to end. They count as blocked, and are listed once it has ended.'),
    reasons.length > 0 && h('p', { class: 'hint' }, reasons.join(' ')),
    h(Stats, { stats: [...stats, ...losses.map(([name, count]) => [name, number(count)])] }),
    h(
      'div',
      { class: 'cards summary' },
      h(PropertyCard, { items: properties }),
      h(QueueThroughput, { cluster: queue.cluster, name: queue.name }),
    ),
  ];
}

/** A tab for each job state and for the settings, after `firstTabs`, whose content is `children`. */
export function QueueTabs({ queue, tab, firstTabs = [], onChange, children }) {
  const { query } = useRoute();
  const isShownIfEmpty = { blocked: queue.order === 'key' || queue.fair, unscanned: false };
  const states = JOB_STATES.filter(({ name, empty }) => empty && ((isShownIfEmpty[name] ?? true) || queue[name] > 0 || name === tab));
  const state = states.find(({ name }) => name === tab);
  const titleOf = ({ name, text, tone }) => [text, ' ', h(Badge, { tone: queue[name] > 0 ? tone : 'idle', text: number(queue[name]) })];
  const lastTabs = [...(queue.webhook ? [] : [['finished', 'Finished']]), ['settings', 'Settings']];
  const tabs = [...firstTabs, ...states.map((each) => [each.name, titleOf(each)]), ...lastTabs];
  return [
    queue.blocked_by.length > 0 && h(BlockingEvents, { queue }),
    h(Tabs, { label: 'Jobs and settings', base: [resourceOf(queue), queue.cluster, queue.name], tabs, current: tab }),
    h(
      'div',
      { class: 'tab-content' },
      children,
      (tab === 'blocked' || queue.stalled || (tab === 'ready' && queue.fair)) && h(BlockedKeys, { queue, onChange }),
      tab === 'dead' && queue.dead > 0 && h(DeadLettersByError, { queue }),
      state && h(Jobs, { key: tab, queue, state, onChange }),
      tab === 'retrying' && queue.recent_failures.length > 0 && h(RecentFailures, { queue }),
      tab === 'finished' && h(FinishedJobs, { queue }),
      tab === 'settings' && h(QueueSettings, { queue, onChange }),
    ),
    (query.job || query.id) && h(JobDialog, { key: `${query.job} ${query.id}`, queue, reference: query.job, id: query.id, onChange }),
  ];
}

/** The server keeps no list of finished jobs, so they are found by their id or their event. */
function FinishedJobs({ queue }) {
  const linkTo = (topic) => h('li', { key: topic }, h('a', { href: link(['topic', queue.cluster, topic]) }, `Events of ${topic}`));
  return [
    h(SearchForm, { label: 'Job id', onSearch: (id) => id && pushQuery({ id }) }),
    h(
      'div',
      { class: 'empty' },
      'Finished jobs are not listed. To see the outcome of one, find it by its id, or open its event and choose this queue.',
      h('ul', { class: 'plain' }, queue.topics.map(linkTo)),
    ),
  ];
}

const jobColumn = (name) => ({ name, show: (job) => h(JobLink, { job }) });

function BlockingEvents({ queue }) {
  const columns = [
    jobColumn('event'),
    { name: 'attempts', isNumber: true, value: (event) => event.deliveries },
    { name: 'due', show: (event) => (event.due_at ? h(RelativeTime, { at: event.due_at }) : 'now') },
  ];
  return h(
    Section,
    { title: 'Blocking events' },
    h(Rows, { label: 'Blocking events', columns, rows: queue.blocked_by, keyOf: jobRef }),
    h('p', { class: 'hint' }, 'Open an event to run it now or cancel it.'),
  );
}

function clearKeyCommand(queue, blocked) {
  const { topic, key, key_base64 } = blocked;
  const request = (guard) =>
    sendJson('POST', pathOf('queue', queue.name, 'clear-key'), { cluster: queue.cluster, topic, key, key_base64, ...guard });
  const report = ({ dead, complete }) => {
    const message = `Moved ${pluralize(dead, 'event')} to the dead letters.`;
    if (!complete) {
      throw new Error(`${message} The key has more events, so try again.`);
    }
    return message;
  };
  return {
    title: `Clear key ${keyText(blocked)}`,
    text: `All unfinished events of this key in ${topic} become dead letters, except one that is in flight. You can redrive them later.`,
    submitLabel: 'Move to dead letters',
    kind: 'danger',
    canForce: true,
    ...planned(request, report),
  };
}

function BlockedKeys({ queue, onChange }) {
  const commands = useCommands(onChange);
  const canClear = (row) => canManage(queue) && queue.order === 'key' && keyText(row) !== null;
  const columns = [
    { name: 'key', show: (row) => (keyText(row) === null ? h('i', null, 'not available') : h('code', { dir: 'auto' }, keyText(row))) },
    { name: 'blocked', isNumber: true, show: (row) => number(row.blocked) },
    jobColumn('waiting for'),
    { name: 'actions', isActions: true, show: (row) => canClear(row) && commands.button('Clear key', clearKeyCommand(queue, row)) },
  ];
  return [
    commands.output,
    queue.blocked_keys.length > 0 &&
      h(
        Section,
        { title: 'Keys with the most blocked events' },
        h(Rows, { label: 'Blocked keys', columns, rows: queue.blocked_keys, keyOf: jobRef, isShort: true }),
      ),
  ];
}

function RecentFailures({ queue }) {
  const reasonOf = (failure) => failure.reason || 'No reason given';
  const columns = [
    { name: 'error', isFlexible: true, show: (failure) => h('div', { class: 'prose' }, reasonOf(failure)) },
    jobColumn('latest event'),
    { name: 'time', show: (failure) => h(RelativeTime, { at: failure.at }) },
  ];
  return h(
    Section,
    { title: 'Recent failures' },
    h(Rows, { label: 'Recent failures', columns, rows: queue.recent_failures, keyOf: reasonOf, isShort: true }),
  );
}
