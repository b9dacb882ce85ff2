import { extractId, type StoredEvent } from './events.js';
import { type Handler, runHandler } from './handler.js';
import { OttlaError, type Transport } from './transport.js';

export interface ReadOptions {
  /** The start position if there is no committed offset: `earliest`, `latest`, or an ISO 8601 time. Default: `earliest`. */
  from?: string;
  /** The name shown in the group's member list. */
  clientId?: string;
  /** Milliseconds without a heartbeat after which the member's partitions are reassigned: 1,000 to 3,600,000. Default: 45,000. */
  sessionTimeoutMs?: number;
  /** Stops reading after the current event. */
  signal?: AbortSignal;
}

export interface ConsumeOptions extends ReadOptions {
  /** The consumer group, among whose members the partitions are divided. */
  group: string;
}

type Page<T> = { consumer_id: number; cursor: string; events: StoredEvent<T>[]; skipped?: unknown };

const POLL_WAIT_MS = 10_000;

/** See `Ottla.consume`. */
export async function consume<T>(transport: Transport, topic: string, options: ConsumeOptions, handle: Handler<StoredEvent<T>>) {
  const { signal } = options;
  let committed;
  for await (const { consumer_id, cursor, events } of pages<T>(transport, topic, options, { group: options.group, auto_commit: false })) {
    const handled = new Map<number, number>();
    try {
      for (const event of events) {
        if (signal?.aborted) return;
        await runHandler(handle, event);
        handled.set(event.partition, event.offset + 1);
      }
      handled.clear();
      // Cursors are cumulative, so the next commit also covers a failed one.
      if (cursor !== committed && (await commit(transport, { consumer_id, cursor }))) committed = cursor;
    } finally {
      const offsets = [...handled].map(([partition, offset]) => ({ topic, partition, offset }));
      if (offsets.length > 0) await transport.tryRequest('POST', '/offset', { consumer_id, offsets });
    }
  }
}

/** See `Ottla.stream`. */
export async function* stream<T>(transport: Transport, topic: string, options: ReadOptions): AsyncGenerator<StoredEvent<T>, void> {
  for await (const page of pages<T>(transport, topic, options, { auto_commit: true })) {
    for (const event of page.events) {
      if (options.signal?.aborted) return;
      yield event;
    }
  }
}

/** Joins the group, polls, and leaves on exit. Each poll sends the last cursor, so the events of a lost response are fetched again. */
async function* pages<T>(transport: Transport, topic: string, options: ReadOptions, membership: object): AsyncGenerator<Page<T>> {
  const { from, clientId: client_id, sessionTimeoutMs: session_timeout_ms = 45_000, signal } = options;
  const subscription = { topics: [topic], cluster: transport.options.cluster, from, client_id, session_timeout_ms, ...membership };
  let id: number | undefined;
  let cursor: string | undefined;
  const leave = async () => {
    const leaving = id;
    id = undefined;
    if (leaving) await transport.tryRequest('DELETE', `/consumer/${leaving}`);
  };
  // If heartbeats fail, the next commit or poll reports the reason.
  const sendHeartbeat = () => id && transport.request('POST', `/consumer/${id}/heartbeat`).catch(() => {});
  const heartbeats = setInterval(sendHeartbeat, session_timeout_ms / 3);
  try {
    for (let failures = 0; !signal?.aborted; ) {
      try {
        id ??= (await transport.request<{ consumer_id: number }>('POST', '/consumer', subscription)).consumer_id;
        const resume = cursor ? `&cursor=${cursor}&wait_ms=${POLL_WAIT_MS}` : '';
        const page: Page<T> = await transport.request('GET', `/events?consumer_id=${id}${resume}`, undefined, signal);
        cursor = page.cursor;
        failures = 0;
        if (page.skipped) transport.warn(`Events were deleted before they were read: ${JSON.stringify(page.skipped)}`);
        page.events.forEach(extractId);
        yield page;
      } catch (error) {
        if (signal?.aborted) return;
        if (!(error instanceof OttlaError && (error.retriable || error.code === 'poll_superseded'))) throw error;
        // Without a cursor, this consumer would skip the events of the lost response. A new one starts at the committed offsets.
        if (!cursor) await leave();
        await transport.backOff(error, failures++);
      }
    }
  } finally {
    clearInterval(heartbeats);
    await leave();
  }
}

/** Commits offsets. Returns false after a retriable error, or if a partition was reassigned. Throws on other errors. */
async function commit(transport: Transport, body: object): Promise<boolean> {
  const error = await transport.tryRequest('POST', '/offset', body);
  if (error && !error.retriable && error.code !== 'not_assigned') throw error;
  return !error;
}
