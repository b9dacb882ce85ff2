import { OttlaError } from './errors.js';
import { extractId } from './events.js';
import { describe, type Handler, reasonOf, runHandler, UnusableHandler } from './handler.js';
import { HeldJobs } from './held-jobs.js';
import { type Job, Postpone, Rejected, RetryLater } from './job.js';
import { type AckResponse, Lease, markLost, QueueClient } from './lease.js';
import { Shutdown } from './shutdown.js';
import { StopConditions } from './stop-conditions.js';
import { type LeasedEvent, partitionOf, TakeCombiner, type TakeResponse } from './takes.js';
import { type Send, signalOf, type Transport } from './transport.js';

/** @stable */
export interface WorkOptions {
  /** The number of events processed at the same time, 1 to 1,000. Each uses at most one connection. Default: 1. */
  concurrency?: number;
  /** The number of jobs after which the worker ends. Each delivery counts, whatever its outcome. Default: unlimited. @experimental */
  maxJobs?: number;
  /** Whether the worker ends once no handler is running, and no job is due or the queue is paused. Default: false. @experimental */
  stopWhenIdle?: boolean;
  /** Whether values with a schema id are delivered as stored, in `value_base64`, instead of as JSON. Default: false. */
  raw?: boolean;
  /** Stops the worker. No handler starts afterwards, and a failure of a running one uses no attempt. */
  signal?: AbortSignal;
}

type Outcome = { type: 'accept' | 'reject' | 'release' | 'postpone'; reason?: string; delay_ms?: number; hold_ms?: number };

const MAX_LOGGED_CAUSES = 5;
const MAX_CONCURRENCY = 1000;
const MAX_EVENTS_PER_TAKE = 1000;
const MAX_HOLD_MS = 86_400_000;

/** See `Ottla.work`. An error of one loop stops the others, and is thrown when their handlers have ended. */
export async function work<T>(transport: Transport, queue: string, handle: Handler<Job<T>>, options: WorkOptions) {
  const { concurrency = 1, maxJobs = Infinity, stopWhenIdle = false, raw } = options;
  if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > MAX_CONCURRENCY) {
    throw new RangeError(`The concurrency must be an integer from 1 to ${MAX_CONCURRENCY}, not ${concurrency}.`);
  }
  if (maxJobs !== Infinity && !(Number.isInteger(maxJobs) && maxJobs >= 1)) {
    throw new RangeError(`maxJobs must be a positive integer, not ${maxJobs}.`);
  }
  const errors: unknown[] = [];
  const client = new QueueClient(transport, queue, new Shutdown(signalOf(options)));
  const conditions = new StopConditions(concurrency, maxJobs, stopWhenIdle);
  const takes = new TakeCombiner<T>(client, conditions, raw);
  const maxPerRound = maxJobs === Infinity ? Math.floor(MAX_EVENTS_PER_TAKE / concurrency) : 1;
  const loops = Array.from({ length: concurrency }, () => new WorkerLoop(client, takes, conditions, handle, maxPerRound));
  const ended = new AbortController();
  client.shutdown.signal.addEventListener('abort', () => void takes.endPolls(ended.signal));
  await Promise.all(loops.map((loop) => loop.run().catch((error) => errors.push(error))));
  ended.abort();
  client.shutdown.stop();
  if (errors.length > 0) throw errors[0];
}

/** Takes events and processes one at a time, as specified in docs/internals/workers.md. */
class WorkerLoop<T> {
  readonly #queue: QueueClient;
  readonly #takes: TakeCombiner<T>;
  readonly #conditions: StopConditions;
  readonly #handle: Handler<Job<T>>;
  readonly #maxPerRound: number;
  readonly #held = new HeldJobs<LeasedEvent<T>>((finished, unstarted) => this.#acknowledge(finished, { type: 'accept' }, unstarted));

  constructor(queue: QueueClient, takes: TakeCombiner<T>, conditions: StopConditions, handle: Handler<Job<T>>, maxPerRound: number) {
    this.#queue = queue;
    this.#takes = takes;
    this.#conditions = conditions;
    this.#handle = handle;
    this.#maxPerRound = maxPerRound;
  }

  async run(): Promise<void> {
    try {
      await this.#processUntilStopped();
    } catch (error) {
      this.#queue.shutdown.stop();
      throw error;
    } finally {
      try {
        await this.#held.release();
      } finally {
        this.#conditions.onLoopEnded();
      }
    }
  }

  async #processUntilStopped(): Promise<void> {
    let previous: string | undefined;
    while (this.#conditions.tryBeginSearch()) {
      const response = await this.#awaitJob(previous);
      if (!response) return;
      this.#conditions.onJob();
      previous = partitionOf(response.events[0]);
      await this.#held.runRound(response.events, response.take_ahead ? this.#maxPerRound : 1, (event) => this.#process(event, response));
    }
  }

  /** Polls until a response has an event. Resolves to undefined if the worker stops first. */
  async #awaitJob(previous?: string): Promise<TakeResponse<T> | undefined> {
    for (; !this.#queue.shutdown.isStopped; previous = undefined) {
      const response = await this.#takes.take(previous, this.#held.finished, this.#held.wanted);
      if (!response) break;
      this.#held.finished = [];
      if (response.events.length > 0) return response;
      if (response.idle) this.#queue.shutdown.stop();
      else await this.#conditions.onEmptyPoll();
    }
    return undefined;
  }

  /** Resolves to whether the loop may start the events that it has taken ahead. */
  async #process(event: LeasedEvent<T>, response: TakeResponse<T>): Promise<boolean> {
    extractId(event);
    const { topic, partition, offset, delivery } = event;
    const label = `queue=${this.#queue.name} topic=${topic} partition=${partition} offset=${offset} delivery=${delivery}`;
    const lease = new Lease(this.#queue, event.lease, response.arrivedAtMs, response.lease_ms, label);
    const job = Object.assign(event, { leaseLost: lease.lost, acceptWith: lease.acceptWith.bind(lease) });
    const outcome = await this.#run(job, lease, response.time_limit_ms);
    if (lease.accepted) return true;
    if (outcome.type === 'accept') this.#held.finished.push(lease);
    else await this.#acknowledge([lease], outcome);
    return !this.#queue.shutdown.isStopped && outcome.hold_ms === undefined;
  }

  async #run(job: Job<T>, lease: Lease, timeLimitMs?: number): Promise<Outcome> {
    if (lease.isRenewalDue && !(await lease.confirm())) return { type: 'postpone' };
    if (this.#queue.shutdown.isStopped) return { type: 'postpone' };
    let outcome: Outcome = { type: 'accept' };
    try {
      await lease.renewDuring(() => runHandler(this.#handle, job), timeLimitMs);
    } catch (error) {
      if (error instanceof UnusableHandler) {
        this.#queue.shutdown.stop();
        await this.#acknowledge([lease], { type: 'postpone' });
        throw error;
      }
      if (!(error instanceof Postpone)) this.#queue.transport.warn(`Handler failed: ${lease.label}\n${stackTrace(error)}`);
      outcome = this.#outcomeOf(error);
    }
    if (lease.timedOut) return { type: 'release', reason: 'it exceeded its time limit' };
    // A handler that was notified of a lost lease may have returned without finishing.
    return lease.lost.aborted ? { type: 'postpone' } : outcome;
  }

  #outcomeOf(error: unknown): Outcome {
    const reason = reasonOf(error);
    if (error instanceof Rejected) return { type: 'reject', reason };
    if (error instanceof Postpone) {
      const hold_ms = error.holdQueue && error.delayMs > 0 ? Math.min(error.delayMs, MAX_HOLD_MS) : undefined;
      return { type: 'postpone', reason, delay_ms: error.delayMs, hold_ms };
    }
    if (error instanceof RetryLater) return { type: 'release', reason, delay_ms: error.delayMs };
    return this.#queue.shutdown.isStopped ? { type: 'postpone' } : { type: 'release', reason };
  }

  /**
   * Sends an acknowledgement with retries. If that fails, the events are redelivered when their leases expire.
   *
   * @param unstarted with an accept, the tokens of events to give back
   */
  async #acknowledge(leases: Lease[], { type, reason, delay_ms, hold_ms }: Outcome, unstarted: string[] = []): Promise<void> {
    const { transport, shutdown } = this.#queue;
    const tokens = leases.map((lease) => lease.token);
    const returned = unstarted.length > 0 && { postpone: unstarted };
    const request = this.#queue.request('ack', { ...returned, ...(tokens.length > 0 && { [type]: tokens }), reason, delay_ms, hold_ms });
    const label = leases[0]?.label ?? `queue=${this.#queue.name}`;
    let attempts = 0;
    const attempt = (send: Send) => {
      attempts++;
      return send<AckResponse>(request);
    };
    try {
      const { lost } = await transport.retry(attempt, { deadline: shutdown.deadline });
      // A retry lists a lease that the first attempt has ended, unless that made a dead letter.
      if (attempts === 1 || type === 'reject') markLost(leases, lost);
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      if (!error.retriable && delay_ms !== undefined) {
        transport.warn(`Retry delay rejected, using the queue's backoff: ${label}: ${error.message}`);
        return this.#acknowledge(leases, { type: 'release', reason });
      }
      transport.warn(`Acknowledgement failed, the event may be redelivered: ${label}: ${error.message}`);
    }
  }
}

function stackTrace(thrown: unknown, maxCauses = MAX_LOGGED_CAUSES): string {
  if (!(thrown instanceof Error)) return describe(thrown);
  const stack = thrown.stack ?? describe(thrown);
  return thrown.cause === undefined || maxCauses === 0 ? stack : `${stack}\nCaused by: ${stackTrace(thrown.cause, maxCauses - 1)}`;
}
