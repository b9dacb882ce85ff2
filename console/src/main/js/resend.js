/** Resends the events of a queue or webhook. */

import { MAX_LIMIT, pathOf, sendJson } from './api.js';
import { number, pluralize } from './format.js';
import { whilePaused } from './queue-limits.js';
import { AS_TIME } from './times.js';

const FORGOTTEN_CANCELLATIONS = [
  { value: '', label: 'Leave them out' },
  { value: 'true', label: 'Include them' },
];

/** Sends one request, for an event or for a page of a range. */
export function resend(queue, fields) {
  return sendJson('POST', pathOf(queue.webhook ? 'webhook' : 'queue', queue.name, 'resend'), { cluster: queue.cluster, ...fields });
}

/** Returns the command that resends a time range. */
export function resendRangeCommand(queue) {
  // After an error, submitting the same range continues it, so that its first events are not sent a third time.
  const progressByRange = new Map();
  const perform = async (range, guard) => {
    const key = JSON.stringify(range);
    const progress = progressByRange.get(key) ?? { count: 0, pending: 0, cancelled: 0, maybe_cancelled: 0, next: undefined };
    progressByRange.set(key, progress);
    do {
      const page = await resend(queue, { ...range, ...guard, limit: MAX_LIMIT, cursor: progress.next });
      for (const name of ['count', 'pending', 'cancelled', 'maybe_cancelled']) {
        progress[name] += page[name] ?? 0;
      }
      progress.next = page.next_cursor;
    } while (progress.next);
    progressByRange.delete(key);
    return summaryOf(progress) + whilePaused(queue);
  };
  return {
    title: 'Resend a time range',
    text: [
      'The stored events in this range that match the filter are sent again, even if they were delivered. Cancelled ones are left out.',
      queue.webhook && ' They keep their webhook-id.',
    ],
    submitLabel: 'Count the events',
    confirmLabel: 'Resend events',
    fields: rangeFields(),
    plan: async (range) => (await resend(queue, { ...range, dry_run: true })).plan,
    perform,
  };
}

function rangeFields() {
  return [
    { name: 'since', label: 'Since', isHalfWidth: true, ...AS_TIME, input: { required: true } },
    { name: 'until', label: 'Until', isHalfWidth: true, ...AS_TIME, input: { hint: 'Optional and exclusive.' } },
    { name: 'filter', label: 'Matching', input: { hint: 'Optional. A further filter that the events must match.' } },
    { name: 'except_filter', label: 'Skipped by', input: { hint: 'Optional. An earlier filter, to send only what it has skipped.' } },
    {
      name: 'force',
      label: 'Events that may have been cancelled',
      isAdvanced: true,
      parse: Boolean,
      input: { options: FORGOTTEN_CANCELLATIONS },
    },
  ];
}

function summaryOf({ count, pending, cancelled, maybe_cancelled }) {
  const waiting = pending > 0 ? `, in addition to ${number(pending)} already waiting` : '';
  return [
    `${pluralize(count, 'event')} will be sent again${waiting}.`,
    cancelled > 0 && `Left out as cancelled: ${number(cancelled)}.`,
    maybe_cancelled > 0 && `Left out as possibly cancelled: ${number(maybe_cancelled)}.`,
  ]
    .filter(Boolean)
    .join(' ');
}
