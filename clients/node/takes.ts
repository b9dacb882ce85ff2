import type { StoredEvent } from './events.js';
import { type AckResponse, type Lease, markLost, type QueueClient } from './lease.js';
import type { StopConditions } from './stop-conditions.js';
import { type Send, sleep } from './transport.js';

export type LeasedEvent<T> = StoredEvent<T> & { delivery: number; lease: string };
export type TakeResponse<T> = AckResponse & {
  events: LeasedEvent<T>[];
  idle?: boolean;
  take_ahead?: boolean;
  /** The earliest value of `performance.now()` at which the response can have arrived. A blocked event loop reads it later. */
  arrivedAtMs: number;
};

/** A loop's part in a request: the leases to accept, and the number of events that it asks for. */
type Member = { finished: Lease[]; wanted: number };

/** The loops that share a request. Each gets an equal part of its events. */
type Batch<T> = { members: Member[]; response: Promise<TakeResponse<T> | undefined>; endLinger(): void };

/** Short, because the response reports lost leases, and other loops may be waiting for it. */
const ACCEPTING_POLL_MS = 2000;

/** Below the deadline of a stop, so that only an unanswered poll is aborted. */
const IDLE_POLL_MS = 7000;

/** For a worker that stops when idle. It ends within two such polls. */
const SHORT_POLL_MS = 500;

/** The request that ends the polls is repeated, because it may overtake one. */
const END_POLLS_INTERVAL_MS = 250;

/** How long a finished event waits for the partition's other running handlers. */
const LINGER_MS = 2;

/**
 * Takes events for the loops of one worker. Loops that finish events of the same partition at about the same time share a request, which
 * the server applies as one Raft entry.
 */
export class TakeCombiner<T> {
  readonly #queue: QueueClient;
  readonly #conditions: StopConditions;
  readonly #raw: boolean | undefined;
  /** Keeps the server from giving an idle loop the event of another loop whose lease has expired in an outage. */
  readonly #worker = crypto.randomUUID();
  /** The number of loops that have an event of a partition, and have not yet asked for the next. */
  readonly #runningCounts = new Map<string, number>();
  readonly #openBatches = new Map<string, Batch<T>>();
  #runningPolls = 0;

  constructor(queue: QueueClient, conditions: StopConditions, raw?: boolean) {
    this.#queue = queue;
    this.#conditions = conditions;
    this.#raw = raw;
  }

  /**
   * Polls once for a loop's next events. Resolves to undefined if the worker stops before the server responds.
   *
   * @param partition the `partitionOf` the events that the loop's last poll returned, if any
   * @param finished the leases to accept
   * @param wanted the maximum number of events. Without a lease to accept, it is 1
   */
  async take(partition: string | undefined, finished: Lease[], wanted: number): Promise<TakeResponse<T> | undefined> {
    if (partition === undefined) return this.#poll([]);
    const batch = this.#openBatches.get(partition) ?? (finished.length > 0 && this.#openBatch(partition));
    // A quick handler ends before the event loop has read the responses that arrived together with its own.
    if (this.#addRunning(partition, -1) === 0 && batch) setImmediate(() => this.#runningCounts.has(partition) || batch.endLinger());
    if (!batch || finished.length === 0) return this.#poll([]);
    const index = batch.members.push({ finished, wanted }) - 1;
    const response = await batch.response;
    if (!response) return undefined;
    const startOf = (member: number) => Math.ceil((member * response.events.length) / batch.members.length);
    return { ...response, events: response.events.slice(startOf(index), startOf(index + 1)) };
  }

  /**
   * Asks the server to answer the running polls of a stopped worker. Aborting them could discard a response with a lease, which would cost
   * the event an attempt. Never rejects.
   *
   * @param signal aborts once all loops have ended
   */
  async endPolls(signal: AbortSignal): Promise<void> {
    const call = { deadline: this.#queue.shutdown.deadline, signal };
    while (this.#runningPolls > 0 && call.deadline.remainingMs > 0) {
      // After a failure, the polls end by themselves, or at the deadline.
      await this.#queue.transport.sendOnce(this.#queue.request('ack', { end_polls: this.#worker }), call).catch(() => {});
      await sleep(END_POLLS_INTERVAL_MS, call);
    }
  }

  #openBatch(partition: string): Batch<T> {
    const members: Member[] = [];
    const { promise: lingered, resolve: endLinger } = Promise.withResolvers<void>();
    const timer = setTimeout(endLinger, LINGER_MS);
    const response = lingered.then(() => {
      clearTimeout(timer);
      this.#openBatches.delete(partition);
      return this.#poll(members);
    });
    const batch = { members, response, endLinger };
    this.#openBatches.set(partition, batch);
    return batch;
  }

  #addRunning(partition: string, change: number): number {
    const count = (this.#runningCounts.get(partition) ?? 0) + change;
    if (count === 0) this.#runningCounts.delete(partition);
    else this.#runningCounts.set(partition, count);
    return count;
  }

  /** Retries have the same id, so they get the events of a lost response. */
  async #poll(members: Member[]): Promise<TakeResponse<T> | undefined> {
    const finished = members.flatMap((member) => member.finished);
    const maxEvents = members.length === 0 ? 1 : members.length * Math.min(...members.map((member) => member.wanted));
    const longPollMs = finished.length > 0 ? ACCEPTING_POLL_MS : IDLE_POLL_MS;
    const waitMs = this.#conditions.stopsWhenIdle ? SHORT_POLL_MS : longPollMs;
    const fields = {
      id: crypto.randomUUID(),
      worker: this.#worker,
      wait_ms: waitMs,
      raw: this.#raw,
      ...(this.#conditions.shouldCheckIdle && { check_idle: true }),
      ...(finished.length > 0 && { accept: finished.map((lease) => lease.token) }),
      ...(maxEvents > 1 && { max_events: maxEvents, concurrent: true }),
    };
    const { transport, shutdown } = this.#queue;
    let attempts = 0;
    const attempt = (send: Send) => {
      const body = attempts++ === 0 ? { ...fields, first_attempt: true } : fields;
      return send<TakeResponse<T>>({ ...this.#queue.request('take', body), waitMs, outlivesSignal: true });
    };
    const [sentAtMs, idleBeforeMs] = [performance.now(), idleTimeMs()];
    this.#runningPolls++;
    const response = await shutdown.unlessStopped(transport.retry(attempt, shutdown)).finally(() => this.#runningPolls--);
    if (!response) return undefined;
    // The event loop is never idle while a response waits.
    response.arrivedAtMs = sentAtMs + idleTimeMs() - idleBeforeMs;
    markLost(finished, response.lost);
    for (const event of response.events.slice(0, Math.max(1, members.length))) this.#addRunning(partitionOf(event), 1);
    return response;
  }
}

/** Returns how long the event loop has waited for events in total, or 0 in a runtime that does not measure it. */
function idleTimeMs(): number {
  return (performance as { nodeTiming?: { idleTime: number } }).nodeTiming?.idleTime ?? 0;
}

export function partitionOf(event: StoredEvent): string {
  return `${event.topic}/${event.partition}`;
}
