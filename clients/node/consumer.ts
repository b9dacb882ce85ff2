import { extractId, type StoredEvent } from './events.js';
import { type Handler, runHandler } from './handler.js';
import { type Page, POLL_WAIT_MS, type ReadOptions, SkipLog } from './reader.js';
import { addTraceContext, traceContextOf, withTraceContext } from './trace.js';
import { commitTransaction, type TransactionEvent } from './transaction.js';
import { OttlaError, type Transport } from './transport.js';

/** @stable */
export interface ConsumeOptions extends ReadOptions {
  /** The consumer group, among whose members the partitions are divided. They must all have the same filter. */
  group: string;
  /** The name shown in the group's member list. */
  clientId?: string;
  /** Milliseconds without a heartbeat after which the member's partitions are reassigned: 1,000 to 3,600,000. Default: 45,000. */
  sessionTimeoutMs?: number;
}

/** Application code that returns the results of one event. It may be called again for the same event. @stable */
export type Transformer<T> = (event: StoredEvent<T>) => TransactionEvent[] | Promise<TransactionEvent[]>;

type GroupPage<T> = Page<T> & { consumer_id: number };

/** The errors of a transaction after which a new member can continue at the committed offsets. */
const REJOIN_CODES = ['stale_cursor', 'not_assigned', 'consumer_not_found'];

/** See `Ottla.consume`. */
export async function consume<T>(transport: Transport, topic: string, options: ConsumeOptions, handle: Handler<StoredEvent<T>>) {
  const { signal } = options;
  let committed;
  for await (const { consumer_id, cursor, events } of pages<T>(transport, topic, options)) {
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

/** See `Ottla.transform`. */
export async function transform<T>(transport: Transport, topic: string, options: ConsumeOptions, convert: Transformer<T>) {
  if (!options.group) throw new TypeError('A group is required.');
  for (let failures = 0; ; failures++) {
    const error = await transformAsOneMember(transport, topic, options, convert);
    if (!error) return;
    await transport.backOff(error, failures);
  }
}

/** Transforms until it is stopped, or returns the error that requires a new member. No page is committed after a failed one. */
async function transformAsOneMember<T>(transport: Transport, topic: string, options: ConsumeOptions, convert: Transformer<T>) {
  let previousCursor;
  for await (const { consumer_id, cursor, events } of pages<T>(transport, topic, options)) {
    if (cursor === previousCursor) continue;
    previousCursor = cursor;
    const results = [];
    for (const event of events) {
      if (options.signal?.aborted) return undefined;
      results.push(await resultsOf(convert, event));
    }
    try {
      await commitTransaction(transport, { consumer_id, cursor, events: results.flat() });
    } catch (error) {
      if (!(error instanceof OttlaError && (error.retriable || REJOIN_CODES.includes(error.code)))) throw error;
      // An empty page is committed only to move past skipped events, and the server rejects it if there were none.
      if (events.length > 0) return error;
    }
  }
  return undefined;
}

async function resultsOf<T>(convert: Transformer<T>, event: StoredEvent<T>): Promise<TransactionEvent[]> {
  const trace = traceContextOf(event);
  const results = await withTraceContext(trace, () => convert(event));
  if (!Array.isArray(results)) throw new TypeError('The function must return an array of events, which may be empty.');
  return results.map((result) => addTraceContext(result, trace));
}

/** Joins the group, polls, and leaves on exit. */
async function* pages<T>(transport: Transport, topic: string, options: ConsumeOptions): AsyncGenerator<GroupPage<T>> {
  const { group, from, filter, maxEvents, clientId: client_id, sessionTimeoutMs: session_timeout_ms = 45_000, signal } = options;
  const { cluster } = transport.options;
  const subscription = { topics: [topic], cluster, group, from, filter, client_id, session_timeout_ms, auto_commit: false };
  const skips = new SkipLog(transport);
  let id: number | undefined;
  let cursor: string | undefined;
  // If heartbeats fail, the next commit or poll reports the reason.
  const sendHeartbeat = () => id && transport.request('POST', `/consumer/${id}/heartbeat`).catch(() => {});
  const heartbeats = setInterval(sendHeartbeat, session_timeout_ms / 3);
  try {
    for (let failures = 0; !signal?.aborted; ) {
      try {
        id ??= (await transport.request<{ consumer_id: number }>('POST', '/consumer', subscription)).consumer_id;
        const query = { consumer_id: id, cursor, wait_ms: POLL_WAIT_MS, max_events: maxEvents, raw: options.raw };
        const page: GroupPage<T> = await transport.request('GET', transport.path(['events'], query), undefined, signal);
        cursor = page.cursor;
        failures = 0;
        skips.report(page);
        page.events.forEach(extractId);
        yield page;
      } catch (error) {
        if (signal?.aborted) return;
        if (!(error instanceof OttlaError && error.retriable)) throw error;
        await transport.backOff(error, failures++);
      }
    }
  } finally {
    clearInterval(heartbeats);
    if (id) await transport.tryRequest('DELETE', `/consumer/${id}`);
  }
}

/** Commits offsets. Returns false after a retriable error, or if a partition was reassigned. Throws on other errors. */
async function commit(transport: Transport, body: object): Promise<boolean> {
  const error = await transport.tryRequest('POST', '/offset', body);
  if (error && !error.retriable && error.code !== 'not_assigned') throw error;
  return !error;
}
