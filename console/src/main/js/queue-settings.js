/** Creates, edits, pauses and deletes queues and outgoing webhooks. A `resource` is `queue` or `webhook`. */

import { getAll, pathOf, sendJson } from './api.js';
import { AS_HEADERS, AS_LIST, AS_SECONDS, useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { DeleteSection } from './delete.js';
import { duration, labelOf, number } from './format.js';
import { NO_POLLING, useLive } from './live.js';
import { canManage, canOperate } from './permissions.js';
import { h } from './preact.js';
import { LIMIT_FIELDS, limitProperties } from './queue-limits.js';
import { resendRangeCommand } from './resend.js';
import { link, navigate } from './route.js';
import { PropertyCard, Section } from './ui.js';

const ORDERINGS = [
  { value: 'none', label: 'None' },
  { value: 'key', label: 'By key' },
  { value: 'partition', label: 'By partition' },
];
const STARTS = [
  { value: 'earliest', label: 'The oldest stored event' },
  { value: 'latest', label: 'The next new event' },
];
const ADDRESS_RULES = [
  { value: 'true', label: 'Restricted: public HTTPS endpoints' },
  { value: 'false', label: 'Not restricted: your own endpoint' },
];

/** Returns the first segment of the API path and of the route of a queue or webhook. */
export function resourceOf(queue) {
  return queue.webhook ? 'webhook' : 'queue';
}

/** The input for the signing secret of an outgoing webhook. */
export const SECRET_FIELD = {
  name: 'secret',
  label: 'Signing secret',
  input: { placeholder: 'whsec_…', hint: 'Leave it empty to generate one.' },
};

function endpointFields(isNew) {
  return [
    isNew && SECRET_FIELD,
    {
      name: 'headers',
      label: 'Custom headers',
      ...AS_HEADERS,
      input: { rows: 2, placeholder: 'Authorization: Bearer …', hint: 'One per line.' },
    },
    { name: 'forward_headers', label: 'Event headers to forward', ...AS_LIST, input: { hint: 'Names, separated by commas.' } },
    {
      name: 'ca_certificate',
      label: 'CA certificate',
      input: { rows: 2, hint: 'In PEM format, for an endpoint with a private certificate authority.' },
    },
    canOperate() && {
      name: 'restricted',
      label: 'Allowed addresses',
      parse: (text) => text === 'true',
      input: { options: isNew ? [{ value: '', label: 'Default: restricted, except with --dev' }, ...ADDRESS_RULES] : ADDRESS_RULES },
    },
  ].filter(Boolean);
}

function advancedFields(resource, isNew) {
  const numeric = { type: 'number', min: 0, required: !isNew, placeholder: isNew ? 'Default' : undefined };
  const seconds = (name, label, hint) => ({
    name,
    label: `${label} in seconds`,
    isHalfWidth: true,
    ...AS_SECONDS,
    input: { ...numeric, step: 'any', hint },
  });
  const workerFields = [
    seconds('lease_ms', 'Lease', 'A job is retried if its lease is not renewed.'),
    seconds('time_limit_ms', 'Time limit', 'For each attempt. 0 means no limit.'),
  ];
  return [
    ...(resource === 'webhook' ? endpointFields(isNew) : workerFields),
    seconds('retry_backoff_ms', 'First retry delay', 'It doubles after each failure.'),
    seconds('retry_backoff_max_ms', 'Longest retry delay', ''),
    { name: 'max_deliveries', label: 'Maximum attempts', isHalfWidth: true, parse: Number, input: { ...numeric, min: 1 } },
    ...LIMIT_FIELDS,
  ].map((field) => ({ ...field, isAdvanced: true }));
}

/** Returns the inputs for the settings of `queue`, or of a new queue if it is null. */
function settingFields(resource, queue) {
  // Order by key can be chosen only at creation.
  const orderings = ORDERINGS.filter(({ value }) => !queue || (value === 'key') === (queue.order === 'key'));
  return [
    resource === 'webhook' && {
      name: 'url',
      label: 'Endpoint URL',
      input: { type: 'url', required: true, placeholder: 'https://example.com/webhooks' },
    },
    { name: 'topics', label: 'Topics', ...AS_LIST, input: { required: true, hint: 'Separated by commas.' } },
    {
      name: 'filter',
      label: 'Filter',
      input: {
        rows: 2,
        placeholder: 'key == "customer-17" && value.total > 100',
        hint: 'Optional. A CEL expression over topic, key, headers, timestamp and value.',
      },
    },
    {
      name: 'order',
      label: 'Order',
      isHalfWidth: true,
      input: { options: orderings, disabled: orderings.length === 1, hint: 'Order by key is fixed at creation.' },
    },
    {
      name: 'from',
      label: queue ? 'Start the added topics at' : 'Start at',
      isHalfWidth: true,
      isShown: ({ topics }) => !queue || AS_LIST.parse(topics).some((topic) => !queue.topics.includes(topic)),
      input: { options: queue ? [{ value: '', label: 'Choose a start' }, ...STARTS] : STARTS, required: true },
    },
    ...advancedFields(resource, !queue),
  ].filter(Boolean);
}

/** Returns the inputs for the name of a new resource and, if there are several clusters, for its cluster. */
export function useNameFields() {
  const clusters = useLive((signal) => getAll('/cluster', 'clusters', {}, signal), [], NO_POLLING).value?.clusters ?? [];
  const options = [{ value: '', label: 'The default cluster' }, ...clusters.map((cluster) => cluster.name)];
  return [
    { name: 'name', label: 'Name', input: { required: true } },
    ...(clusters.length > 1 ? [{ name: 'cluster', label: 'Cluster', input: { options } }] : []),
  ];
}

/** Returns the command that creates a queue or webhook, and opens its page. */
export function createCommand(resource, nameFields) {
  const values = { order: 'none', from: resource === 'webhook' ? 'latest' : 'earliest' };
  return {
    title: `Create a ${resource}`,
    submitLabel: 'Create',
    fields: [...nameFields, ...settingFields(resource, null)],
    values: { ...values, fair: false },
    perform: async (settings) => {
      const created = await sendJson('POST', pathOf(resource), { ...values, ...settings });
      navigate([resource, created.cluster, created.name]);
    },
  };
}

/** Changes the given settings of a queue or webhook. */
export async function alter(queue, changes) {
  await patch(queue, changes);
}

function patch(queue, changes) {
  return sendJson('PATCH', pathOf(resourceOf(queue), queue.name), { cluster: queue.cluster, ...changes });
}

/** Returns the command that edits a queue or webhook. */
export function editCommand(queue) {
  return {
    title: `Edit ${resourceOf(queue)} ${queue.name}`,
    submitLabel: 'Save',
    fields: settingFields(resourceOf(queue), queue),
    confirmLabel: 'Save anyway',
    canForce: true,
    values: { ...queue, from: '' },
    ...planned(
      (fields) => patch(queue, fields.fair === false ? { ...fields, max_per_key: null } : fields),
      () => 'The settings were saved.',
    ),
  };
}

/** Returns a button that pauses or resumes a queue or webhook. `commands` is the result of `useCommands`. */
export function pauseButton(commands, queue) {
  const verb = queue.paused ? 'Resume' : 'Pause';
  return commands.button(verb, { perform: () => alter(queue, { paused: !queue.paused }) }, { 'aria-label': `${verb} ${queue.name}` });
}

/** Returns the items for a `PropertyList` that say which events a queue receives, and in which order. */
export function sourceProperties(queue) {
  const topics = queue.topics.map((topic, index) => [index > 0 && ', ', h('a', { href: link(['topic', queue.cluster, topic]) }, topic)]);
  return [
    ['Topics', topics.length > 0 ? topics : 'None'],
    ['Filter', queue.filter ? h('code', null, queue.filter) : 'None'],
    ['Order', labelOf(ORDERINGS, queue.order)],
    ...limitProperties(queue),
  ];
}

function deliveryProperties(queue) {
  const retries = [
    ['Maximum attempts', number(queue.max_deliveries)],
    [
      'Retry delay',
      queue.retry_backoff_ms === 0 ? 'None' : `${duration(queue.retry_backoff_ms)}, doubling up to ${duration(queue.retry_backoff_max_ms)}`,
    ],
  ];
  if (!queue.webhook) {
    return [...retries, ['Lease', duration(queue.lease_ms)], ['Time limit', queue.time_limit_ms ? duration(queue.time_limit_ms) : 'None']];
  }
  return [
    ...retries,
    queue.url && ['Custom headers', Object.keys(queue.headers).join(', ') || 'None'],
    ['Forwarded headers', queue.forward_headers.join(', ') || 'None'],
    queue.url && ['Trusted CA', queue.ca_certificate ? 'A private certificate authority' : 'The default authorities'],
    ['Missing fields in the filter', queue.strict_filter ? 'Do not match' : 'Count as null'],
    ['Allowed addresses', labelOf(ADDRESS_RULES, String(queue.restricted))],
  ];
}

function ResendSection({ queue, onChange }) {
  const commands = useCommands(onChange);
  const summary = h('span', { class: 'muted' }, 'Deliver finished events again, or those that an earlier filter skipped.');
  return h(
    Section,
    { title: 'Resend' },
    commands.output,
    h('div', { class: 'card title' }, summary, commands.button('Resend a time range', resendRangeCommand(queue))),
  );
}

/** The delivery settings and total counts of a queue or webhook, and its resend and delete buttons. */
export function QueueSettings({ queue, onChange }) {
  const { cluster, name } = queue;
  const noun = resourceOf(queue);
  const totals = [
    ['Succeeded', queue.accepted],
    ['Cancelled', queue.cancelled],
    ['Discarded', queue.discarded],
    ['Filtered out', queue.filtered],
    ['Filter errors', queue.filter_errors],
    ['Expired', queue.expired],
    ['Dropped', queue.dropped],
  ];
  const card = (title, items) => h(Section, { title }, h(PropertyCard, { items }));
  const summary = `Deleting a ${noun} ends its deliveries. The events remain in their topics.`;
  return [
    h(
      'div',
      { class: 'columns' },
      card('Delivery', [...deliveryProperties(queue), ['Owner', queue.owner]]),
      card(
        'Events since creation',
        totals.map(([label, count]) => [label, number(count)]),
      ),
    ),
    canManage(queue) && h(ResendSection, { queue, onChange }),
    canManage(queue) &&
      h(DeleteSection, { noun, name, path: pathOf(noun, name), cluster, summary, canForce: true, onDeleted: () => navigate([`${noun}s`]) }),
  ];
}
