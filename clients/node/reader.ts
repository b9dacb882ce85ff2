import { Deadline, nextTurn } from './deadline.js';
import { type Key, keyField, type StreamEvent } from './events.js';
import { toJson } from './json.js';
import { eventsOf, isLarge, PageSize, parseEventsOf, TIME_SLICE_MS, type Unparsed } from './page.js';
import { Prefetch } from './prefetch.js';
import { type Send, signalOf, type Transport } from './transport.js';

/** @stable */
export interface ReadOptions {
  /** The start position if there is no cursor or committed offset: `earliest`, `latest`, or an ISO 8601 time. Default: `earliest`. */
  from?: string;
  /** A CEL expression that selects events, such as `key == "ada"`. See docs/events/filters.md. */
  filter?: string;
  /** Whether values with a schema id are returned as stored, in `value_base64`, instead of as JSON. Default: false. */
  raw?: boolean;
  /** The maximum number of events per response: 1 to 100,000. Default: 500 for `read`; otherwise it follows the handler's speed. */
  maxEvents?: number;
  /** Stops reading. */
  signal?: AbortSignal;
}

/** @stable */
export interface StreamOptions extends ReadOptions {
  /** The `cursor` of an earlier event or page, after which to continue. */
  cursor?: string;
  /**
   * Ends the read after the events that exist: `latest`, or an ISO 8601 time. A time selects the events with earlier timestamps, even if
   * they are out of order, and a time in `from` is then their inclusive lower bound. Pass both again with a `cursor`.
   *
   * @experimental
   */
  until?: string;
  /**
   * Reads only the events of this key, through an index. If the option is present, it must not be undefined, because the read would then
   * return the events of all keys.
   *
   * @experimental
   */
  key?: Key;
  /**
   * With `key`: which events come first. Default: `oldest`. `newest` reads backwards from the end or the time `from`, and never waits.
   *
   * @experimental
   */
  order?: 'oldest' | 'newest';
}

/** @stable */
export interface PageOptions extends StreamOptions {
  /** How long to wait if no event is available: 0 to 20,000 milliseconds. Default: 0. */
  waitMs?: number;
}

/** The events of one response, in order within each partition. @stable */
export interface Page<T = unknown> {
  /** The cluster that was read. */
  cluster: string;
  events: StreamEvent<T>[];
  /** The position after this page. It can be stored, and works on any node. */
  cursor: string;
  /** Whether a read with `filter`, `key` or `until` ended early. More events may then match, even if this page is empty. */
  scan_limit_reached?: boolean;
  /** The number of events that were skipped because the filter could not evaluate them, for example for a wrong type. */
  filter_errors?: number;
  /** The offset ranges that were deleted before they were read. */
  skipped?: { topic: string; partition: number; from: number; to: number }[];
}

export const POLL_WAIT_MS = 10_000;
const MAX_WAIT_MS = 20_000;

/** See `Ottla.read`. */
export async function read<T>(transport: Transport, topic: string, options: PageOptions): Promise<Page<T>> {
  const { waitMs = 0 } = options;
  if (!(waitMs >= 0 && waitMs <= MAX_WAIT_MS)) throw new RangeError(`waitMs must be from 0 to ${MAX_WAIT_MS}, not ${waitMs}.`);
  const waitEndsAtMs = performance.now() + waitMs;
  // A retry waits only for the rest of the time, so that it can end before the deadline.
  const remainingWaitMs = () => Math.max(0, Math.round(waitEndsAtMs - performance.now()));
  const attempt = (send: Send) => fetchPage<T>(transport, send, topic, { ...options, waitMs: remainingWaitMs() });
  const { eventsText, ...page } = await transport.retry(attempt, transport.call(options, waitEndsAtMs));
  warnOfDeleted(transport, page);
  return { ...page, events: parseEventsOf({ events: page.events, eventsText }) };
}

/** See `Ottla.stream`. */
export async function* stream<T>(transport: Transport, topic: string, options: StreamOptions): AsyncGenerator<StreamEvent<T>, void> {
  const signal = signalOf(options);
  const call = { deadline: new Deadline(), signal };
  const skips = new SkipLog(transport);
  const isBackwards = options.order === 'newest';
  const size = new PageSize(options.maxEvents);
  const request = (cursor: string | undefined, waitMs: number) => {
    const { maxEvents } = size;
    const fetch = (send: Send) => fetchPage<T>(transport, send, topic, { ...options, cursor, maxEvents, waitMs });
    return Object.assign(new Prefetch(transport, call, fetch), { maxEvents });
  };
  let { cursor } = options;
  let ahead: ReturnType<typeof request> | undefined;
  try {
    while (!signal?.aborted) {
      const current = ahead ?? request(cursor, isBackwards ? 0 : POLL_WAIT_MS);
      const page = await current.take().catch((error) => {
        if (!signal?.aborted) throw error;
      });
      if (!page) return;
      cursor = page.cursor;
      skips.report(page);
      const isLast = !isBackwards && options.until != null && !page.scan_limit_reached;
      // A request ahead never waits, and follows only a page that suggests a backlog. An abandoned iterator thus keeps no process alive.
      ahead = !isLast && isLarge(page) ? request(cursor, 0) : undefined;
      const events = await eventsOf(page);
      if (!isLast && events.length === current.maxEvents) ahead ??= request(cursor, 0);
      const startMs = performance.now();
      let sliceStartMs = startMs;
      for (const event of events) {
        if (signal?.aborted) return;
        yield event;
        if (performance.now() - sliceStartMs < TIME_SLICE_MS) continue;
        await nextTurn();
        sliceStartMs = performance.now();
      }
      size.onHandled(events.length, startMs);
      if (isLast || (isBackwards && events.length === 0 && !page.scan_limit_reached && !page.skipped)) return;
    }
  } finally {
    ahead?.discard();
  }
}

async function fetchPage<T>(transport: Transport, send: Send, topic: string, options: PageOptions): Promise<Unparsed<Page<T>>> {
  const { from, until, filter, raw, cursor, order, maxEvents, waitMs } = options;
  const key = 'key' in options ? keyField(options.key!) : {};
  const selection = { topic, partition: 'all', ...key, order, from, until, filter };
  const query = { ...selection, raw, cursor, cursors: true, max_events: maxEvents, wait_ms: waitMs };
  return send({ method: 'GET', path: transport.path(['events'], query), expects: 'events', isPage: true, waitMs });
}

function warnOfDeleted(transport: Transport, { skipped }: Pick<Page, 'skipped'>): void {
  if (skipped) transport.warn(`Events were deleted before they were read: ${toJson(skipped)}`);
}

/** Warns about events that a reader has skipped unexpectedly. */
export class SkipLog {
  readonly #transport: Transport;
  #hasReportedFilter = false;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  report(page: Omit<Page, 'events'>): void {
    warnOfDeleted(this.#transport, page);
    if (page.filter_errors && !this.#hasReportedFilter) {
      this.#hasReportedFilter = true;
      this.#transport.warn('Skipping events that the filter cannot evaluate. Check the types of their fields.');
    }
  }
}
