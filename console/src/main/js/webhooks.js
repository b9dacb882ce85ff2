/** Webhook lists. The server searches, counts and pages outgoing webhooks, because there may be many thousands. */

import { get } from './api.js';
import { useCommands } from './commands.js';
import { number, percent } from './format.js';
import { createIncomingCommand, IncomingWebhooks } from './incoming-webhooks.js';
import { useLive } from './live.js';
import { PAGE_SIZE, PagedTable, SearchForm } from './pagination.js';
import { can, canOperate, noneYet } from './permissions.js';
import { h } from './preact.js';
import { backlogOf, conditionOf, CONDITIONS } from './queue-health.js';
import { createCommand, useNameFields } from './queue-settings.js';
import { link, updateQuery, useRoute } from './route.js';
import { Rows } from './table.js';
import { Badge, ErrorNotice, RelativeTime, Tabs, View } from './ui.js';

const TABS = [
  ['', 'Outgoing'],
  ['incoming', 'Incoming'],
];

/** Counting or selecting by condition examines every webhook, so these lists are polled less often than others. */
const POLL_INTERVAL_MS = 10_000;

const COLUMNS = [
  { name: 'webhook', show: (webhook) => h('a', { href: link(['webhook', webhook.cluster, webhook.name]) }, webhook.name) },
  { name: 'status', show: (webhook) => h(Badge, conditionOf(webhook)) },
  { name: 'URL', isFlexible: true, show: (webhook) => webhook.url && h('code', null, webhook.url) },
  { name: 'success rate', isNumber: true, show: (webhook) => percent(webhook.success_rate) },
  { name: 'backlog', isNumber: true, show: (webhook) => number(backlogOf(webhook)) },
  { name: 'dead', isNumber: true, isMinor: true, show: (webhook) => number(webhook.dead) },
  { name: 'last attempt', isMinor: true, show: (webhook) => h(RelativeTime, { at: webhook.last_attempt?.at }) },
];

/** The view of all outgoing or incoming webhooks. */
export function Webhooks({ tab = '' }) {
  const commands = useCommands();
  const nameFields = useNameFields();
  const isIncoming = tab === 'incoming';
  const create = isIncoming
    ? canOperate() && createIncomingCommand(nameFields)
    : can('create_webhook') && createCommand('webhook', nameFields);
  return h(
    View,
    { title: 'Webhooks', actions: create && commands.button(create.title, create, { class: 'main' }) },
    h(Tabs, { label: 'Webhooks', base: ['webhooks'], tabs: TABS, current: tab }),
    commands.output,
    h(isIncoming ? IncomingWebhooks : WebhookList),
  );
}

/** Lists all outgoing webhooks, or those that read a topic. The URL parameters `search` and `condition` select among them. */
export function WebhookList({ cluster, topic }) {
  const { search = '', condition = '' } = useRoute().query;
  const counts = useLive((signal) => get('/webhook', { cluster, topic, search, view: 'summary' }, signal), [search], POLL_INTERVAL_MS);
  const load = async (cursor, signal) => {
    const { webhooks, next_cursor } = await get('/webhook', { cluster, topic, search, condition, cursor, limit: PAGE_SIZE }, signal);
    return { rows: webhooks, next: next_cursor };
  };
  return [
    h(
      SearchForm,
      { label: 'Name or URL', value: search, onSearch: (text) => updateQuery({ search: text }) },
      counts.value && h(ConditionButtons, { ...counts.value, selected: condition }),
    ),
    counts.problem?.status !== 403 && h(ErrorNotice, { problem: counts.problem }),
    h(PagedTable, {
      key: `${condition} ${search}`,
      label: 'Webhooks',
      columns: COLUMNS,
      keyOf: (webhook) => `${webhook.cluster}/${webhook.name}`,
      empty:
        search || condition
          ? 'No webhook matches.'
          : noneYet('webhooks', 'A webhook posts the events of a topic to a URL, signs them, and retries those that fail.'),
      intervalMs: POLL_INTERVAL_MS,
      load,
    }),
  ];
}

function ConditionButtons({ total, summary: { conditions }, selected }) {
  const button = ({ name, text, tone }, count) =>
    h(
      'button',
      { key: name, type: 'button', 'aria-pressed': name === selected, onClick: () => updateQuery({ condition: name }) },
      text,
      ' ',
      h(Badge, { tone, text: number(count) }),
    );
  return h(
    'div',
    { class: 'choices', role: 'group', 'aria-label': 'Status' },
    button({ name: '', text: 'All', tone: 'idle' }, total),
    CONDITIONS.filter(({ name }) => conditions[name] > 0 || name === selected).map((condition) =>
      button(condition, conditions[condition.name] ?? 0),
    ),
  );
}

/** A table with the number of webhooks in each condition. */
export function WebhookConditions({ total, conditions }) {
  const columns = [
    { name: 'status', show: (condition) => h('a', { href: link(['webhooks'], { condition: condition.name }) }, h(Badge, condition)) },
    { name: 'webhooks', isNumber: true, show: ({ name }) => number(conditions[name]) },
    { name: 'share', isNumber: true, show: ({ name }) => percent(conditions[name] / total) },
  ];
  return h(Rows, {
    label: 'Webhooks by status',
    columns,
    rows: CONDITIONS.filter(({ name }) => conditions[name] > 0),
    keyOf: ({ name }) => name,
  });
}
