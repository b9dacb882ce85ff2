import { extractId, type StoredEvent } from './events.js';
import { type Handler, runHandler, UnusableHandler } from './handler.js';
import { OttlaError, type Transport } from './transport.js';

/** An event that a queue has leased to this worker. */
export interface Job<T = unknown> extends StoredEvent<T> {
  /** The attempt number, starting at 1. */
  delivery: number;
  /** Aborts when the lease is lost. Another worker may then have the event, and this handler's result is ignored. */
  leaseLost: AbortSignal;
}

/** Thrown by a queue handler to dead-letter its event without further retries. */
export class Rejected extends Error {
  override readonly name: string = 'Rejected';
}

/** Thrown by a queue handler to retry its event after `delayMs`, up to 30 days, instead of the queue's backoff. This uses an attempt. */
export class RetryLater extends Error {
  override readonly name: string = 'RetryLater';
  readonly delayMs: number;

  /** @throws RangeError if the delay is negative or not finite */
  constructor(delayMs: number, reason?: string, options?: ErrorOptions) {
    super(reason, options);
    if (!Number.isFinite(delayMs) || delayMs < 0) throw new RangeError(`Invalid retry delay: ${delayMs}`);
    this.delayMs = Math.ceil(delayMs);
  }
}

type AckResponse = { lost: string[]; lease_ms: number };
type TakeResponse<T> = AckResponse & { lease: string | null; events: Omit<Job<T>, 'leaseLost'>[] };
type Outcome = { type: 'accept' | 'reject' | 'release' | 'return'; reason?: string; delay_ms?: number };

/** Short, because a stop waits for the poll. Aborting it could discard a response with a lease, which would cost the event an attempt. */
const POLL_WAIT_MS = 2000;
/** How long a stopping worker retries an acknowledgement. */
const FINAL_ACK_MS = 10_000;
const MAX_REASON_CHARS = 200;
const MAX_LOGGED_CAUSES = 5;

/** Takes and processes one event at a time, as specified in docs/workers.md. */
export class Worker<T> {
  readonly #queue: QueueClient;
  readonly #handle: Handler<Job<T>>;
  readonly #stop: AbortSignal | undefined;
  /** The lease of a finished event. It is accepted with the next take, which saves a request. */
  #finished: Lease | undefined;
  /** Whether `run` is about to end, which an error can cause without a stop. */
  #exiting = false;

  constructor(transport: Transport, queue: string, handle: Handler<Job<T>>, stop?: AbortSignal) {
    this.#queue = new QueueClient(transport, queue);
    this.#handle = handle;
    this.#stop = stop;
  }

  async run(): Promise<void> {
    try {
      await this.#processUntilStopped();
    } finally {
      this.#exiting = true;
      if (this.#finished) await this.#acknowledge(this.#finished, { type: 'accept' });
    }
  }

  async #processUntilStopped(): Promise<void> {
    while (!this.#stop?.aborted) {
      const response = await this.#take();
      if (!response?.lease) continue;
      const [event] = response.events;
      extractId(event);
      const { topic, partition, offset, delivery } = event;
      const label = `queue=${this.#queue.name} topic=${topic} partition=${partition} offset=${offset} delivery=${delivery}`;
      const lease = new Lease(this.#queue, response.lease, response.lease_ms, label);
      await this.#process({ ...event, leaseLost: lease.lost }, lease);
    }
  }

  /** Polls until there is a response or the worker is stopped. Retries have the same id, so they get the event of a lost response. */
  async #take(): Promise<TakeResponse<T> | undefined> {
    const request = { id: crypto.randomUUID(), wait_ms: POLL_WAIT_MS, accept: this.#finished?.token };
    for (let failures = 0; !this.#stop?.aborted; failures++) {
      try {
        const response = await this.#queue.post<TakeResponse<T>>('take', request);
        if (response.lost.length > 0) this.#finished?.markLost();
        this.#finished = undefined;
        return response;
      } catch (error) {
        if (!(error instanceof OttlaError && error.retriable)) throw error;
        await this.#queue.transport.backOff(error, failures);
      }
    }
    return undefined;
  }

  async #process(job: Job<T>, lease: Lease): Promise<void> {
    if (this.#stop?.aborted) return this.#acknowledge(lease, { type: 'return' });
    let outcome: Outcome = { type: 'accept' };
    try {
      await lease.renewDuring(() => runHandler(this.#handle, job));
    } catch (error) {
      if (error instanceof UnusableHandler) {
        this.#exiting = true;
        await this.#acknowledge(lease, { type: 'return' });
        throw error;
      }
      this.#queue.transport.warn(`Handler failed: ${lease.label}\n${stackTrace(error)}`);
      outcome = this.#outcomeOf(error);
    }
    // A handler that was notified of a lost lease may have returned without finishing.
    if (lease.lost.aborted) outcome = { type: 'return' };
    if (outcome.type === 'accept') this.#finished = lease;
    else await this.#acknowledge(lease, outcome);
  }

  #outcomeOf(error: unknown): Outcome {
    const reason = [...describe(error).replace(/\p{Surrogate}/gu, '?')].slice(0, MAX_REASON_CHARS).join('');
    if (error instanceof Rejected) return { type: 'reject', reason };
    if (error instanceof RetryLater) return { type: 'release', reason, delay_ms: error.delayMs };
    return this.#stop?.aborted ? { type: 'return' } : { type: 'release', reason };
  }

  /** Sends an acknowledgement with retries. If that fails, the event is redelivered when its lease expires. */
  async #acknowledge(lease: Lease, { type, reason, delay_ms }: Outcome): Promise<void> {
    const { transport } = this.#queue;
    const deadlineMs = performance.now() + FINAL_ACK_MS;
    for (let failures = 0; ; failures++) {
      try {
        const { lost } = await this.#queue.post<AckResponse>('ack', { [type]: lease.token, reason, delay_ms });
        // After a retry, the lease may have been ended by the first attempt.
        if (lost.length > 0 && failures === 0) lease.markLost();
        return;
      } catch (error) {
        if (!(error instanceof OttlaError)) throw error;
        if (!error.retriable && delay_ms !== undefined) {
          transport.warn(`Retry delay rejected, using the queue's backoff: ${lease.label}: ${error.message}`);
          return this.#acknowledge(lease, { type, reason });
        }
        const stopping = this.#exiting || this.#stop?.aborted;
        if (!error.retriable || (stopping && performance.now() > deadlineMs)) {
          return transport.warn(`Acknowledgement failed, the event may be redelivered: ${lease.label}: ${error.message}`);
        }
        await transport.backOff(error, failures);
      }
    }
  }
}

/** Sends the requests of one queue. */
class QueueClient {
  constructor(
    readonly transport: Transport,
    readonly name: string,
  ) {}

  post<R>(action: 'take' | 'ack', fields: object, signal?: AbortSignal): Promise<R> {
    const body = { cluster: this.transport.options.cluster, ...fields };
    return this.transport.request<R>('POST', `/queue/${encodeURIComponent(this.name)}/${action}`, body, signal);
  }
}

/** The lease on one event. It is lost if the server says so, or if renewals fail until it has expired. */
class Lease {
  readonly #queue: QueueClient;
  readonly #loss = new AbortController();
  readonly lost = this.#loss.signal;
  #durationMs: number;
  #renewedAtMs = performance.now();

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

  async renewDuring(work: () => Promise<void>): Promise<void> {
    let working = true;
    const renewAndReschedule = async () => {
      const result = await this.#renew();
      if (!working) return;
      if (result === 'lost' || (result === 'failed' && this.#hasExpired())) this.markLost();
      else timer = setTimeout(renewAndReschedule, this.#durationMs / 3);
    };
    let timer = setTimeout(renewAndReschedule, this.#durationMs / 3);
    try {
      await work();
    } finally {
      working = false;
      clearTimeout(timer);
      // A blocked event loop prevents renewals, and an accept does not reveal that another worker has finished the event.
      if (!this.lost.aborted && this.#hasExpired() && (await this.#renew()) === 'lost') this.markLost();
    }
  }

  markLost(): void {
    if (this.lost.aborted) return;
    this.#queue.transport.warn(`Lease lost, the event may be processed twice: ${this.label}`);
    this.#loss.abort(new Error('The lease was lost.'));
  }

  #hasExpired(): boolean {
    return performance.now() - this.#renewedAtMs >= this.#durationMs;
  }

  /** Tries twice. The first timeout is short, so that an unresponsive node or connection does not use up the lease. */
  async #renew(): Promise<'renewed' | 'lost' | 'failed'> {
    const sentAtMs = performance.now();
    const send = (timeoutMs: number) => this.#queue.post<AckResponse>('ack', { renew: this.token }, AbortSignal.timeout(timeoutMs));
    const firstTimeoutMs = Math.ceil(this.#durationMs / 3);
    try {
      const response = await send(firstTimeoutMs).catch(() => send(2 * firstTimeoutMs));
      if (response.lost.length > 0) return 'lost';
      this.#renewedAtMs = sentAtMs;
      this.#durationMs = response.lease_ms;
      return 'renewed';
    } catch (error) {
      this.#queue.transport.warn(`Lease renewal failed: ${this.label}: ${describe(error)}`);
      return 'failed';
    }
  }
}

/** Converts any thrown value to text. */
function describe(thrown: unknown): string {
  try {
    const text = String(thrown);
    return text === '[object Object]' ? String(JSON.stringify(thrown)) : text;
  } catch {
    return 'a value that cannot be converted to text';
  }
}

function stackTrace(thrown: unknown, maxCauses = MAX_LOGGED_CAUSES): string {
  if (!(thrown instanceof Error)) return describe(thrown);
  const stack = thrown.stack ?? describe(thrown);
  return thrown.cause === undefined || maxCauses === 0 ? stack : `${stack}\nCaused by: ${stackTrace(thrown.cause, maxCauses - 1)}`;
}
