import { TimeLimit } from './time-limit.js';
import { commitTransaction, type TransactionEvent } from './transaction.js';
import { OttlaError, type Transport } from './transport.js';

export type AckResponse = { lost: string[]; lease_ms: number; time_limit_ms?: number };

/** Sends the requests of one queue. */
export class QueueClient {
  constructor(
    readonly transport: Transport,
    readonly name: string,
  ) {}

  post<R>(action: 'take' | 'ack', fields: object, signal?: AbortSignal): Promise<R> {
    return this.transport.request<R>('POST', this.transport.path(['queue', this.name, action]), fields, signal);
  }
}

/** The lease on one event. It is lost only if the server says so, or at the time limit, so it can outlast an outage. */
export class Lease {
  readonly #queue: QueueClient;
  readonly #loss = new AbortController();
  readonly lost = this.#loss.signal;
  #durationMs: number;
  #timeLimitMs: number | undefined;
  #renewedAtMs = performance.now();
  #timedOut = false;
  #accepted = false;
  /** The request of `acceptWith`, while it is in progress. */
  #transaction: Promise<unknown> | undefined;

  /** @param label identifies the event in log messages */
  constructor(
    queue: QueueClient,
    readonly token: string,
    durationMs: number,
    readonly label: string,
  ) {
    this.#queue = queue;
    this.#durationMs = durationMs;
  }

  /** Whether a transaction has accepted the event. */
  get accepted(): boolean {
    return this.#accepted;
  }

  get timedOut(): boolean {
    return this.#timedOut;
  }

  /** Renews the lease until `work` has ended, or stops waiting for it at the time limit. */
  async renewDuring(work: () => Promise<void>, timeLimitMs?: number): Promise<void> {
    const timeLimit = new TimeLimit();
    timeLimit.set(timeLimitMs);
    this.#timeLimitMs = timeLimitMs;
    let working = true;
    const renewAndReschedule = async () => {
      const isLost = await this.#renew();
      if (!working || this.#accepted) return;
      timeLimit.set(this.#timeLimitMs);
      // A renewal also reports a loss if this worker's own transaction has ended the lease.
      if (isLost && !this.#transaction) this.markLost();
      else renewalTimer = setTimeout(renewAndReschedule, this.#durationMs / 3);
    };
    let renewalTimer = setTimeout(renewAndReschedule, this.#durationMs / 3);
    try {
      // If the handler has not awaited its transaction, a plain accept could overtake it and lose its events.
      const finished = work().then(() => this.#transaction);
      if ((await Promise.race([finished, timeLimit.exceeded])) === 'exceeded') this.#markTimedOut();
    } finally {
      working = false;
      clearTimeout(renewalTimer);
      timeLimit.set(undefined);
      // A blocked event loop prevents renewals, and an accept does not reveal that another worker has finished the event.
      if (!this.lost.aborted && !this.#accepted && this.#hasExpired() && (await this.#renew())) this.markLost();
    }
  }

  /** See `Job.acceptWith`. */
  async acceptWith(events: TransactionEvent[]): Promise<void> {
    if (!Array.isArray(events)) throw new TypeError('The events must be an array.');
    if (this.#accepted || this.#transaction) throw new Error('The job has already been accepted.');
    if (this.lost.aborted) throw new OttlaError({ code: 'lease_lost', detail: 'The lease was lost.', may_be_appended: false });
    this.#transaction = commitTransaction(this.#queue.transport, { queue: this.#queue.name, accept: this.token, events });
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
  async #renew(): Promise<boolean> {
    const sentAtMs = performance.now();
    const send = (timeoutMs: number) => this.#queue.post<AckResponse>('ack', { renew: this.token }, AbortSignal.timeout(timeoutMs));
    const firstTimeoutMs = Math.ceil(this.#durationMs / 3);
    try {
      const response = await send(firstTimeoutMs).catch(() => send(2 * firstTimeoutMs));
      this.#timeLimitMs = response.time_limit_ms;
      if (response.lost.length > 0) return true;
      this.#renewedAtMs = sentAtMs;
      this.#durationMs = response.lease_ms;
    } catch (error) {
      this.#queue.transport.warn(`Lease renewal failed: ${this.label}: ${error}`);
    }
    return false;
  }
}
