import { NO_CONTENT } from './endpoint.js';
import { OttlaError } from './errors.js';
import { extractId, type StoredEvent } from './events.js';
import { reasonOf, UnusableHandler } from './handler.js';
import { type Page, POLL_WAIT_MS, type ReadOptions, SkipLog } from './reader.js';
import type { Shutdown } from './shutdown.js';
import type { Transport } from './transport.js';

/** @stable */
export interface ConsumeOptions extends ReadOptions {
  /** The consumer group, among whose members the partitions are divided. They must all have the same filter. */
  group: string;
  /** The name shown in the group's member list. */
  clientId?: string;
  /** Milliseconds without a heartbeat after which the member's partitions are reassigned: 1,000 to 3,600,000. Default: 45,000. */
  sessionTimeoutMs?: number;
}

type Membership = { assignment: { partition: number }[]; revoking: { partition: number }[] };

export type GroupPage<T> = Omit<Page<T>, 'events'> & Membership & { events: StoredEvent<T>[] };

/** A time on two clocks. The monotonic one stands still while the machine is suspended, and the wall clock can be set back. */
type Instant = { monotonicMs: number; wallMs: number };

const DEFAULT_SESSION_TIMEOUT_MS = 45_000;
const REPORT_TIMEOUT_MS = 2000;

/**
 * A member of a consumer group. It sends heartbeats until it leaves.
 *
 * Invariant: `mayHandle` is true only if the session has not expired since the page was requested, and nothing since then has reported
 * that partitions are lost or being revoked. A later heartbeat does not make the page valid again, because another member may have handled
 * its events in the meantime.
 */
export class Member {
  readonly id: number;
  /** Whether a poll has found that the server does not know this member, as after a rewind. */
  isUnknown = false;
  readonly #transport: Transport;
  readonly #options: ConsumeOptions;
  readonly #shutdown: Shutdown;
  readonly #sessionTimeoutMs: number;
  readonly #skips: SkipLog;
  readonly #heartbeats: ReturnType<typeof setInterval>;
  readonly #left = new AbortController();
  /** When the last successful heartbeat or poll was sent. */
  #renewedAt = now();
  #hasLapsed = false;
  /** The partitions that no response has withdrawn since the page was requested. Undefined stands for all. */
  #usablePartitions: Set<number> | undefined;
  /** The failure to report before leaving. */
  #failure: object | undefined;

  /** Joins the group. Resolves to undefined if the consumer is stopped first. */
  static async join(transport: Transport, topic: string, options: ConsumeOptions, shutdown: Shutdown): Promise<Member | undefined> {
    const { group, from, filter, clientId: client_id, sessionTimeoutMs: session_timeout_ms = DEFAULT_SESSION_TIMEOUT_MS } = options;
    const { cluster } = transport.options;
    const body = { topics: [topic], cluster, group, from, filter, client_id, session_timeout_ms, auto_commit: false };
    // Without the response, the new member could not leave, and would keep its partitions for a session.
    const request = { method: 'POST', path: '/consumer', body, expects: 'consumer_id', outlivesSignal: true };
    const joined = await shutdown.unlessStopped(transport.send<{ consumer_id: number }>(request, shutdown));
    return joined && new Member(transport, joined.consumer_id, options, shutdown);
  }

  private constructor(transport: Transport, id: number, options: ConsumeOptions, shutdown: Shutdown) {
    this.id = id;
    this.#transport = transport;
    this.#options = options;
    this.#shutdown = shutdown;
    this.#sessionTimeoutMs = options.sessionTimeoutMs ?? DEFAULT_SESSION_TIMEOUT_MS;
    this.#skips = new SkipLog(transport);
    this.#heartbeats = setInterval(() => this.#sendHeartbeat(), this.#sessionTimeoutMs / 3);
  }

  /** Returns whether the session has expired at any time since the page was requested. */
  #checkLapsed(): boolean {
    const { monotonicMs, wallMs } = this.#renewedAt;
    return (this.#hasLapsed ||= Math.max(performance.now() - monotonicMs, Date.now() - wallMs) >= this.#sessionTimeoutMs);
  }

  /**
   * Resolves to the events after the cursor, or after the committed offsets if there is none. Resolves to undefined at a stop, and if it
   * sets `isUnknown`.
   */
  async poll<T>(cursor: string | undefined, maxEvents = this.#options.maxEvents): Promise<GroupPage<T> | undefined> {
    const query = { consumer_id: this.id, cursor, wait_ms: POLL_WAIT_MS, max_events: maxEvents, raw: this.#options.raw };
    const request = { method: 'GET', path: this.#transport.path(['events'], query), expects: 'assignment', waitMs: POLL_WAIT_MS };
    const polling = this.#transport.retry((send) => {
      // No page is in use, so this can count as a renewal before it succeeds.
      this.#renewedAt = now();
      this.#hasLapsed = false;
      this.#usablePartitions = undefined;
      return send<GroupPage<T>>(request);
    }, this.#shutdown);
    const page = await this.#shutdown.unlessStopped(polling).catch((error) => {
      this.isUnknown = error instanceof OttlaError && error.code === 'consumer_not_found';
      if (!this.isUnknown) throw error;
    });
    if (!page) return undefined;
    this.#restrictTo(page);
    this.#skips.report(page);
    page.events.forEach(extractId);
    return page;
  }

  /** Returns whether the handler may start for an event of the current page. If not, the rest of the page must be dropped. */
  mayHandle({ partition }: StoredEvent): boolean {
    if (this.#checkLapsed()) this.#transport.warn(`The session of consumer ${this.id} has expired. It drops its page, and polls again.`);
    return !this.#hasLapsed && this.#usablePartitions?.has(partition) === true;
  }

  /**
   * Records a handler's error, unless the event may not be its cause.
   *
   * @param cursor that of the event's page, if the partition may be committed up to the event
   */
  recordFailure({ topic, partition, offset }: StoredEvent, error: unknown, cursor: string | undefined): void {
    if (this.#shutdown.isStopped || error instanceof UnusableHandler) return;
    this.#failure = { topic, partition, offset, error: reasonOf(error), cursor };
  }

  /** Reports the recorded failure, and leaves the group. Errors are logged, because they only delay the reassignment. */
  async leave(): Promise<void> {
    await this.#reportFailure();
    clearInterval(this.#heartbeats);
    this.#left.abort();
    const request = { method: 'DELETE', path: `/consumer/${this.id}`, expects: NO_CONTENT };
    try {
      await this.#transport.send(request, { deadline: this.#shutdown.deadline });
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      if (error.code !== 'consumer_not_found') this.#transport.warn(`Consumer ${this.id} could not leave its group: ${error.message}`);
    }
  }

  async #reportFailure(): Promise<void> {
    if (!this.#failure) return;
    const path = `/consumer/${this.id}/failure`;
    const request = { method: 'POST', path, body: this.#failure, expects: NO_CONTENT, timeoutMs: REPORT_TIMEOUT_MS };
    await this.#transport
      .sendOnce(request, { deadline: this.#shutdown.deadline })
      .catch((error) => this.#transport.warn(`Consumer ${this.id} could not report its failure: ${error.message}`));
  }

  async #sendHeartbeat(): Promise<void> {
    const sentAt = now();
    // If a node does not respond, the next heartbeat goes to another one.
    const timeoutMs = this.#sessionTimeoutMs / 4;
    const request = { method: 'POST', path: `/consumer/${this.id}/heartbeat`, expects: 'assignment', timeoutMs };
    const call = { deadline: this.#shutdown.deadline, signal: this.#left.signal };
    try {
      this.#restrictTo(await this.#transport.sendOnce<Membership>(request, call));
      if (!this.#checkLapsed() && sentAt.monotonicMs > this.#renewedAt.monotonicMs) this.#renewedAt = sentAt;
    } catch (error) {
      // The next poll reports the reason.
      if (error instanceof OttlaError && !error.retriable) this.#usablePartitions = new Set();
    }
  }

  /** A revocation ends the whole page, because only a poll releases the partitions. */
  #restrictTo({ assignment, revoking }: Membership): void {
    const partitions = revoking.length > 0 ? [] : assignment.map(({ partition }) => partition);
    this.#usablePartitions = new Set(partitions.filter((partition) => this.#usablePartitions?.has(partition) ?? true));
  }
}

function now(): Instant {
  return { monotonicMs: performance.now(), wallMs: Date.now() };
}
