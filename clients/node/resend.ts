import { copyError, OttlaError } from './errors.js';
import type { Position } from './resource-types.js';
import type { CallOptions, Send, Transport } from './transport.js';

/**
 * The event timestamps from `since` (inclusive) to `until` (exclusive). A number counts milliseconds since the Unix epoch.
 *
 * @experimental
 */
export type TimeRange = {
  since: Date | string | number;
  until?: Date | string | number;
  topic?: string;
  /** Selects only the events that also match this filter. */
  filter?: string;
  /** Selects only the events that this earlier filter of the queue has skipped. */
  except_filter?: string;
  /** Includes the events that would be counted as `maybe_cancelled`. */
  force?: boolean;
};

/** @experimental */
export type ResentEvents = {
  /** The events that were queued again, or would be in a dry run. */
  count: number;
  /** The events that had not finished, and are delivered anyway. */
  pending: number;
  /** The events that were left out, because their jobs were cancelled. */
  cancelled: number;
  /** The events that were left out, because the queue no longer knows whether they were cancelled. */
  maybe_cancelled: number;
};

type Page = Partial<ResentEvents> & { next_cursor: string | null };

const PAGE_SIZE = 1000;

/** Resends all pages of a selection, and returns the totals. */
export async function resend(
  transport: Transport,
  path: string,
  events: Position | TimeRange,
  options: CallOptions & { dryRun?: boolean } = {},
): Promise<ResentEvents> {
  const selection = { ...selectionOf(events), dry_run: options.dryRun };
  const total = { count: 0, pending: 0, cancelled: 0, maybe_cancelled: 0 };
  let cursor: string | undefined;
  do {
    const page = await transport.retry((send) => sendPage(send, path, selection, cursor), transport.call(options));
    for (const name of ['count', 'pending', 'cancelled', 'maybe_cancelled'] as const) total[name] += page[name] ?? 0;
    cursor = page.next_cursor ?? undefined;
  } while (cursor);
  return total;
}

function selectionOf(events: Position | TimeRange): object {
  if ('offset' in events) return { topic: events.topic, partition: events.partition, offset: events.offset };
  for (const name of ['filter', 'except_filter'] as const) {
    // Omitting the filter would select more events.
    if (name in events && events[name] == null) throw new TypeError(`The condition "${name}" is ${events[name]}.`);
  }
  return { ...events, limit: PAGE_SIZE };
}

async function sendPage(send: Send, path: string, selection: object, cursor?: string): Promise<Page> {
  try {
    return await send({ method: 'POST', path, body: { ...selection, cursor }, expects: 'count' });
  } catch (error) {
    // Space becomes free as the earlier pages are delivered. Starting again would repeat them.
    const isFull = error instanceof OttlaError && error.code === 'too_many_queues';
    throw isFull && cursor ? copyError(error, { retriable: true }) : error;
  }
}
