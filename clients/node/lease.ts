import type { Request } from './endpoint.js';
import { OttlaError } from './errors.js';
import type { Shutdown } from './shutdown.js';
import { TimeLimit } from './time-limit.js';
import { commitTransaction, type TransactionEvent } from './transaction.js';
import type { CallOptions, Transport } from './transport.js';

export type AckResponse = { lost: string[]; lease_ms: number; time_limit_ms?: number };

/** What the loops and leases of one worker share. */
export class QueueClient {
  constructor(
    readonly transport: Transport,
    readonly name: string,
    readonly shutdown: Shutdown,
  ) {}

  request(action: 'take' | 'ack', body: object): Request {
    return { method: 'POST', path: this.transport.path(['queue', this.name, action]), body, expects: 'lost' };
  }
}

/** Marks the leases whose tokens a response lists as lost. */
export function markLost(leases: Lease[], lost: string[]): void {
  for (const lease of leases) if (lost.includes(lease.token)) lease.markLost();
}

/** The lease on one event. It is lost only if the server says so, or at the time limit, so it can outlast an outage. */
export class Lease {
  readonly #queue: QueueClient;
  readonly #loss = new AbortController();
  readonly lost = this.#loss.signal;
  #durationMs: number;
  #timeLimitMs: number | undefined;
  #renewedAtMs: number;
  #timedOut = false;
  #accepted = false;
  /** The request of `acceptWith`, while it is in progress. */
  #transaction: Promise<unknown> | undefined;

  /**
   * @param startMs the value of `performance.now()` from which the duration counts
   * @param label identifies the event in log messages
   */
  constructor(
    queue: QueueClient,
    readonly token: string,
    startMs: number,
    durationMs: number,
    readonly label: string,
  ) {
    this.#queue = queue;
    this.#renewedAtMs = startMs;
    this.#durationMs = durationMs;
  }

  /** Whether a transaction has accepted the event. */
  get accepted(): boolean {
    return this.#accepted;
  }

  get timedOut(): boolean {
    return this.#timedOut;
  }

  /** Before a handler starts, this is true only if other code has kept the event loop busy. */
  get isRenewalDue(): boolean {
    return performance.now() - this.#renewedAtMs >= this.#durationMs / 3;
  }

  /** Renews the lease before its handler starts. Resolves to whether it is certain to hold its event. */
  async confirm(): Promise<boolean> {
    for (;;) {
      const sentAtMs = performance.now();
      if (await this.#renew()) break;
      if (!this.#hasExpired()) return true;
      // A slow renewal may have waited for the event loop too. To give up would leave a last attempt as a dead letter that never started.
      if (performance.now() - sentAtMs < this.#durationMs / 3 || this.#queue.shutdown.isStopped) return false;
    }
    this.#queue.transport.warn(`Lease lost before the handler could start, because the event loop was blocked: ${this.label}`);
    this.#loss.abort();
    return false;
  }

  /** Renews the lease until `work` has ended, or stops waiting for it at the time limit. */
  async renewDuring(work: () => Promise<void>, timeLimitMs?: number): Promise<void> {
    const timeLimit = new TimeLimit();
    timeLimit.set(timeLimitMs);
    this.#timeLimitMs = timeLimitMs;
    let working = true;
    let renewal: AbortController | undefined;
    const renewAndReschedule = async () => {
      renewal = new AbortController();
      const isLost = await this.#renew(renewal.signal);
      if (!working || this.#accepted) return;
      timeLimit.set(this.#timeLimitMs);
      // A renewal also reports a loss if this worker's own transaction has ended the lease.
      if (isLost && !this.#transaction) this.markLost();
      else renewalTimer = setTimeout(renewAndReschedule, this.#durationMs / 3);
    };
    let renewalTimer = setTimeout(renewAndReschedule, this.#durationMs / 3);
    try {
      // If the handler has not awaited its transaction, a plain accept could overtake it and lose its events.
      const finish = () => Promise.race([work().then(() => this.#transaction), timeLimit.exceeded]);
      if ((await this.#queue.shutdown.duringHandler(finish)) === 'exceeded') this.#markTimedOut();
    } finally {
      working = false;
      clearTimeout(renewalTimer);
      renewal?.abort();
      timeLimit.set(undefined);
      // A blocked event loop prevents renewals, and an accept does not reveal that another worker has finished the event.
      if (!this.lost.aborted && !this.#accepted && this.#hasExpired() && (await this.#renew())) this.markLost();
    }
  }

  /** See `Job.acceptWith`. */
  async acceptWith(events: TransactionEvent[], options?: CallOptions): Promise<void> {
    if (this.#accepted || this.#transaction) throw new Error('The job has already been accepted.');
    if (this.lost.aborted) throw new OttlaError({ code: 'lease_lost', detail: 'The lease was lost.', may_be_appended: false });
    const { transport, name } = this.#queue;
    this.#transaction = commitTransaction(transport, { queue: name, accept: this.token, events }, transport.call(options));
    try {
      await this.#transaction;
      this.#accepted = true;
    } finally {
      this.#transaction = undefined;
    }
  }

  #markTimedOut(): void {
    this.#timedOut = true;
    this.#queue.transport.warn(`Time limit exceeded: ${this.label}`);
    this.#loss.abort(new DOMException('The job exceeded its time limit.', 'TimeoutError'));
  }

  markLost(): void {
    if (this.lost.aborted) return;
    this.#queue.transport.warn(`Lease lost, the event may be processed twice: ${this.label}`);
    this.#loss.abort(new Error('The lease was lost.'));
  }

  #hasExpired(): boolean {
    return performance.now() - this.#renewedAtMs >= this.#durationMs;
  }

  /**
   * Resolves to whether the server reports the lease as lost. Tries twice. The first timeout is short, so that an unresponsive node or
   * connection does not use up the lease.
   */
  async #renew(signal?: AbortSignal): Promise<boolean> {
    const { transport, shutdown } = this.#queue;
    const sentAtMs = performance.now();
    const request = this.#queue.request('ack', { renew: this.token });
    const send = (timeoutMs: number) => transport.sendOnce<AckResponse>({ ...request, timeoutMs }, { deadline: shutdown.deadline, signal });
    const firstTimeoutMs = Math.ceil(this.#durationMs / 3);
    try {
      const response = await send(firstTimeoutMs).catch(() => send(2 * firstTimeoutMs));
      this.#timeLimitMs = response.time_limit_ms;
      if (response.lost.length > 0) return true;
      this.#renewedAtMs = sentAtMs;
      this.#durationMs = response.lease_ms;
    } catch (error) {
      if (!signal?.aborted) transport.warn(`Lease renewal failed: ${this.label}: ${error}`);
    }
    return false;
  }
}
