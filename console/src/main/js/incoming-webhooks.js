/** Incoming webhooks, through which a provider posts events into a topic. */

import { get, getAll, pathOf, sendJson, urlOf } from './api.js';
import { AS_LIST, AS_SECONDS, useCommands } from './commands.js';
import { DeleteSection } from './delete.js';
import { duration, labelOf, number, timeToSecond } from './format.js';
import { useLive } from './live.js';
import { canOperate, noneYet } from './permissions.js';
import { h } from './preact.js';
import { Problems, useProblemCodes } from './problems.js';
import { link, navigate } from './route.js';
import { clusterColumn, Rows, Table } from './table.js';
import { Badge, CopyButton, Loaded, PropertyCard, RelativeTime, Section, Stats, View } from './ui.js';

const RESOURCE = 'incoming-webhook';

const VERIFICATIONS = [
  { value: 'standard_webhooks', label: 'Standard Webhooks' },
  { value: 'github', label: 'GitHub' },
  { value: 'stripe', label: 'Stripe' },
  { value: 'shopify', label: 'Shopify' },
  { value: 'slack', label: 'Slack' },
  { value: 'gitlab', label: 'GitLab' },
  { value: 'hmac', label: 'HMAC of the body' },
  { value: 'password', label: 'Password' },
];

const SECRET_FIELD = {
  name: 'secret',
  label: 'Secret',
  input: { type: 'password', required: true, autocomplete: 'new-password', hint: 'The one that the provider uses. It is not shown again.' },
};
const TOPIC_FIELD = { name: 'topic', label: 'Topic', input: { required: true } };

const verificationOf = (webhook) => labelOf(VERIFICATIONS, webhook.verification);

const STATUS_BY_PROBLEM = {
  no_topic: { tone: 'error', text: 'Topic missing' },
  rejecting_requests: { tone: 'warning', text: 'Rejecting' },
  not_checked: { tone: 'idle', text: 'Not checked' },
};

/** `problemOf` is the result of `useProblemCodes`. */
function statusOf({ cluster, name, last_accepted_at: lastAcceptedAt }, problemOf) {
  const withoutProblem = lastAcceptedAt ? { tone: 'good', text: 'Healthy' } : { tone: 'idle', text: 'Idle' };
  return STATUS_BY_PROBLEM[problemOf(cluster, name)] ?? withoutProblem;
}

function useIncomingWebhooks(intervalMs) {
  return useLive(async (signal) => (await getAll(pathOf(RESOURCE), 'incoming_webhooks', {}, signal)).incoming_webhooks, [], intervalMs);
}

function signatureFields(webhook) {
  const isShown = (texts) => (webhook ?? texts).verification === 'hmac';
  return [
    { name: 'signature_header', label: 'Signature header', isHalfWidth: true, isShown, input: { required: true } },
    { name: 'signature_encoding', label: 'Signature encoding', isHalfWidth: true, isShown, input: { options: ['hex', 'base64'] } },
  ];
}

/** Returns the inputs for the optional settings of `webhook`, or of a new one if it is null. */
function optionalFields(webhook) {
  const placeholder = webhook ? 'None' : 'Default';
  const hint = 'A header name, or a JSON Pointer such as /id. Most headers are not signed.';
  return [
    { name: 'id_from', label: 'Event id from', isHalfWidth: true, input: { placeholder, hint } },
    { name: 'key_from', label: 'Key from', isHalfWidth: true, input: { placeholder: 'None', hint } },
    { name: 'keep_headers', label: 'Request headers to keep', ...AS_LIST, input: { placeholder, hint: 'Names, separated by commas.' } },
    {
      name: 'tolerance_ms',
      label: 'Timestamp tolerance in seconds',
      ...AS_SECONDS,
      isShown: (texts) => ['standard_webhooks', 'stripe', 'slack'].includes((webhook ?? texts).verification),
      input: { type: 'number', min: 1, step: 'any', required: Boolean(webhook), placeholder },
    },
  ].map((field) => ({ ...field, isAdvanced: !webhook }));
}

/** Returns the command that creates an incoming webhook, and opens its page. */
export function createIncomingCommand(nameFields) {
  const values = { verification: VERIFICATIONS[0].value };
  return {
    title: 'Create an incoming webhook',
    submitLabel: 'Create',
    fields: [
      ...nameFields,
      TOPIC_FIELD,
      { name: 'verification', label: 'Verification', input: { options: VERIFICATIONS } },
      ...signatureFields(null),
      SECRET_FIELD,
      ...optionalFields(null),
    ],
    values,
    perform: async (settings) => {
      const created = await sendJson('POST', pathOf(RESOURCE), { ...values, ...settings });
      navigate(['incoming', created.cluster, created.name]);
    },
  };
}

function changeButtons(commands, webhook) {
  const alter = (changes) => sendJson('PATCH', pathOf(RESOURCE, webhook.name), { cluster: webhook.cluster, ...changes });
  const overlap = {
    name: 'previous_secret_ttl_ms',
    label: 'Hours for which the old secret stays valid',
    parse: (hours) => Math.round(Number(hours) * 3_600_000),
    input: { type: 'number', min: 0, step: 'any', placeholder: '24', hint: '0 revokes it at once.' },
  };
  return [
    commands.button('Replace the secret', {
      title: 'Replace the secret',
      submitLabel: 'Replace',
      fields: [SECRET_FIELD, overlap],
      perform: (changes) => alter(changes).then(() => 'The secret was replaced.'),
    }),
    commands.button('Edit', {
      title: `Edit incoming webhook ${webhook.name}`,
      submitLabel: 'Save',
      fields: [TOPIC_FIELD, ...signatureFields(webhook), ...optionalFields(webhook)],
      values: webhook,
      perform: (changes) => alter(changes).then(() => 'The settings were saved.'),
    }),
  ];
}

/** Lists all incoming webhooks. */
export function IncomingWebhooks() {
  const live = useIncomingWebhooks(5000);
  const problemOf = useProblemCodes({ type: 'incoming_webhook' });
  const columns = [
    {
      name: 'webhook',
      value: (webhook) => webhook.name,
      show: (webhook) => h('a', { href: link(['incoming', webhook.cluster, webhook.name]) }, webhook.name),
    },
    { name: 'status', value: (webhook) => statusOf(webhook, problemOf).text, show: (webhook) => h(Badge, statusOf(webhook, problemOf)) },
    { name: 'verification', isMinor: true, value: verificationOf },
    { name: 'topic', isMinor: true, value: (webhook) => webhook.topic },
    ...['accepted', 'rejected'].map((name) => ({
      name,
      isNumber: true,
      isMinor: name === 'rejected',
      value: (webhook) => webhook[name],
      format: number,
    })),
  ];
  return h(Loaded, { live }, (rows) =>
    h(Table, {
      label: 'Incoming webhooks',
      columns: [...columns, ...clusterColumn(rows)],
      rows,
      keyOf: (webhook) => `${webhook.cluster}/${webhook.name}`,
      search: (webhook) => `${webhook.name} ${webhook.topic} ${statusOf(webhook, problemOf).text}`,
      empty: noneYet('incoming webhooks', 'With one, a provider such as Stripe or GitHub posts directly into a topic.'),
    }),
  );
}

/** The view of one incoming webhook. */
export function IncomingWebhook({ cluster, name }) {
  const live = useLive((signal) => get(pathOf(RESOURCE, name), { cluster }, signal), [], 2000);
  const commands = useCommands(live.reload);
  const webhook = live.value;
  const version = webhook && [webhook.topic_exists, webhook.accepted, webhook.rejected].join();
  const problemOf = useProblemCodes({ cluster, type: 'incoming_webhook', name }, version);
  const deletion = {
    noun: 'incoming webhook',
    name,
    path: pathOf(RESOURCE, name),
    cluster,
    hasPlan: false,
    summary: 'Further requests of the provider will be rejected. Stored events remain in the topic.',
    onDeleted: () => navigate(['webhooks', 'incoming']),
  };
  return h(
    View,
    {
      title: `Incoming webhook ${name}`,
      status: webhook && h(Badge, statusOf(webhook, problemOf)),
      actions: webhook && canOperate() && changeButtons(commands, webhook),
    },
    commands.output,
    h(Loaded, { live }, () => [
      h(Problems, { cluster, type: 'incoming_webhook', name, version }),
      h(Stats, {
        stats: [
          ['Accepted', number(webhook.accepted)],
          ['Repeated', number(webhook.repeated_count)],
          ['Rejected', number(webhook.rejected)],
          ['Last accepted', h(RelativeTime, { at: webhook.last_accepted_at })],
        ],
      }),
      h('p', { class: 'hint' }, 'Each node counts the requests since it started.'),
      h(Section, { title: 'Settings' }, h(PropertyCard, { items: propertiesOf(webhook) })),
      h(Section, { title: 'Recent rejections' }, h(Rejections, { rejections: webhook.recent_rejections })),
      canOperate() && h(DeleteSection, deletion),
    ]),
  );
}

function propertiesOf(webhook) {
  const url = urlOf(webhook.path);
  const codeOrNone = (text) => (text ? h('code', null, text) : 'None');
  return [
    [
      'URL',
      [
        h('div', { class: 'inline' }, h('code', null, url), h(CopyButton, { text: url }, 'Copy')),
        h('small', null, 'If the provider reaches this server at another address, use that one.'),
      ],
    ],
    [
      'Topic',
      webhook.topic_exists
        ? h('a', { href: link(['topic', webhook.cluster, webhook.topic]) }, webhook.topic)
        : `${webhook.topic} (does not exist)`,
    ],
    ['Verification', `${verificationOf(webhook)}${webhook.tolerance_ms ? `, with a tolerance of ${duration(webhook.tolerance_ms)}` : ''}`],
    webhook.signature_header && ['Signature', [h('code', null, webhook.signature_header), `, in ${webhook.signature_encoding}`]],
    webhook.previous_secret_expires_at && ['Old secret expires', timeToSecond(webhook.previous_secret_expires_at)],
    ['Event id from', codeOrNone(webhook.id_from)],
    ['Key from', codeOrNone(webhook.key_from)],
    ['Kept headers', codeOrNone(webhook.keep_headers.join(', '))],
  ];
}

function Rejections({ rejections }) {
  const columns = [
    { name: 'time', show: (rejection) => timeToSecond(rejection.at) },
    { name: 'response', show: (rejection) => h(Badge, { tone: 'error', text: `${rejection.status} ${rejection.code}` }) },
    { name: 'reason', isFlexible: true, show: (rejection) => h('div', { class: 'prose' }, rejection.detail) },
  ];
  const keyOf = (rejection) => rejections.indexOf(rejection);
  return h(Rows, { label: 'Recent rejections', columns, rows: rejections, keyOf, isShort: true, empty: 'No rejected requests.' });
}
