/** The attempt log of a webhook, and resending events. */

import { get, pathOf } from './api.js';
import { useCommands } from './commands.js';
import { eventRef, fetchEvent, isTombstone, jobRef, Value } from './event.js';
import { number, time, timeToSecond } from './format.js';
import { fetchJobs, JobLink, jobName } from './job.js';
import { NO_POLLING, useLive } from './live.js';
import { PAGE_SIZE, PagedTable, SearchForm } from './pagination.js';
import { canManage } from './permissions.js';
import { h, useState } from './preact.js';
import { whilePaused } from './queue-limits.js';
import { resend, resendRangeCommand } from './resend.js';
import { updateQuery, useRoute } from './route.js';
import { Badge, Dialog, Loaded, PropertyList } from './ui.js';

const OUTCOMES = [
  ['', 'All'],
  ['succeeded', 'Succeeded'],
  ['failed', 'Failed'],
];

function resendButton(commands, webhook, attempt) {
  const { topic, partition, offset } = attempt;
  const perform = async () => {
    const { count } = await resend(webhook, { topic, partition, offset });
    if (count > 0) {
      return `${jobName(attempt)} will be sent again.${whilePaused(webhook)}`;
    }
    const [{ due_at: dueAt }] = (await fetchJobs(webhook, { topic, partition, offset })).events;
    const when = dueAt ? ` Its next attempt is at ${timeToSecond(dueAt)}. To send it sooner, choose Run now under Retrying.` : '';
    return `${jobName(attempt)} is already waiting to be sent.${when}${whilePaused(webhook)}`;
  };
  const command = {
    title: `Resend ${jobName(attempt)}`,
    text: 'The endpoint will receive this event again, with the same webhook-id. An event that waits for a retry keeps its due time.',
    submitLabel: 'Resend the event',
    perform,
  };
  return !attempt.test && canManage(webhook) && commands.button('Resend', command);
}

function Result({ attempt }) {
  return h(Badge, {
    tone: attempt.succeeded ? 'good' : 'error',
    text: attempt.status === 0 ? 'No response' : `${attempt.status} ${attempt.succeeded ? 'Succeeded' : 'Failed'}`,
  });
}

function columnsOf(webhook, commands, open) {
  return [
    {
      name: 'event',
      show: (attempt) =>
        h(
          'button',
          { type: 'button', class: 'plain link', onClick: () => open(attempt) },
          attempt.test ? 'Test message' : jobName(attempt),
        ),
    },
    { name: 'result', show: (attempt) => h(Result, { attempt }) },
    {
      name: 'response',
      isFlexible: true,
      show: ({ error, response }) => (error || response) && h('code', { class: 'muted' }, error || response),
    },
    { name: 'attempt', isNumber: true, isMinor: true, show: (attempt) => number(attempt.delivery) },
    { name: 'duration', isNumber: true, isMinor: true, show: (attempt) => `${number(attempt.duration_ms)} ms` },
    { name: 'time', show: (attempt) => timeToSecond(attempt.at) },
    { name: 'actions', isActions: true, show: (attempt) => resendButton(commands, webhook, attempt) },
  ];
}

/** Lists a webhook's attempts, newest first. The URL parameters `outcome` and `search`, an event id, select among them. */
export function Attempts({ webhook, onChange }) {
  const { outcome = '', search = '' } = useRoute().query;
  const [opened, setOpened] = useState(null);
  const commands = useCommands(onChange);
  const load = async (cursor, signal) => {
    const { attempts, next_cursor } = await get(
      pathOf('webhook', webhook.name, 'attempts'),
      { cluster: webhook.cluster, outcome, id: search, cursor, limit: PAGE_SIZE },
      signal,
    );
    return { rows: attempts, next: next_cursor };
  };
  const outcomeButton = ([name, text]) =>
    h('button', { key: name, type: 'button', 'aria-pressed': name === outcome, onClick: () => updateQuery({ outcome: name }) }, text);
  const buttons = [
    h('div', { class: 'choices', role: 'group', 'aria-label': 'Outcome' }, OUTCOMES.map(outcomeButton)),
    canManage(webhook) && commands.button('Resend a time range', resendRangeCommand(webhook)),
  ];
  return [
    // Like the URL, event ids are visible only to those who manage the webhook.
    webhook.url
      ? h(SearchForm, { label: 'Event id', value: search, onSearch: (id) => updateQuery({ search: id }) }, buttons)
      : h('div', { class: 'toolbar' }, buttons),
    commands.output,
    h(PagedTable, {
      key: `${outcome} ${search}`,
      label: 'Attempts',
      columns: columnsOf(webhook, commands, setOpened),
      keyOf: (attempt) => `${attempt.at} ${jobRef(attempt)}`,
      empty: `No ${outcome || search ? 'matching ' : ''}attempts in the log, which keeps only recent ones.`,
      revision: webhook.last_attempt?.at,
      load,
    }),
    opened && h(AttemptDialog, { webhook, attempt: opened, onChange, onClose: () => setOpened(null) }),
  ];
}

function AttemptDialog({ webhook, attempt, onChange, onClose }) {
  const commands = useCommands(onChange);
  const items = [
    ['Result', h(Result, { attempt })],
    ['Time', time(attempt.at)],
    ['Duration', `${number(attempt.duration_ms)} ms`],
    !attempt.test && ['Event history', h(JobLink, { job: attempt })],
    attempt.error && ['Error', attempt.error],
  ];
  return h(
    Dialog,
    { title: attempt.test ? 'Test message' : `Attempt ${attempt.delivery} of ${jobName(attempt)}`, onClose },
    commands.output,
    h(PropertyList, { items }),
    attempt.response &&
      h('section', null, h('h3', { class: 'title' }, 'Start of the response'), h('pre', { tabIndex: 0 }, attempt.response)),
    !attempt.test && webhook.url && h(SentValue, { cluster: webhook.cluster, attempt }),
    h('div', { class: 'actions' }, resendButton(commands, webhook, attempt)),
  );
}

function SentValue({ cluster, attempt }) {
  const live = useLive((signal) => fetchEvent(cluster, attempt.topic, eventRef(attempt), signal), [], NO_POLLING);
  return h(Loaded, { live }, (event) => !isTombstone(event) && h(Value, { event }));
}
