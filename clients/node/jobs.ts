import type { Request } from './endpoint.js';
import { copyError, OttlaError } from './errors.js';
import { extractId } from './events.js';
import type { JobDescription, JobSelector, JobState, Position } from './resource-types.js';
import { positionOf } from './resources.js';
import type { CallOptions, Send, Transport } from './transport.js';

type Skipped = { unreadable?: { topic: string; partition: number; first_offset: number; last_offset: number; count: number }[] };
type Due = { delay_ms: number } | { due_at: Date | string };
type JobPage<T> = Skipped & { events: JobDescription<T>[]; next_cursor: string | null };

/** `dead` counts the new dead letters. If `complete` is false, the call must be repeated later. @experimental */
export type ClearedKey = { dead: number; complete: boolean };

/**
 * Inspects and changes the jobs of queues and webhooks. See docs/queues.md. Unless a method says otherwise, it retries for `timeoutMs`,
 * which starts again with each page. A selector that matches nothing fails with `job_not_found`, and a change of a job in flight with
 * `job_not_waiting`. Jobs whose events the server cannot read are skipped with a warning.
 *
 * @experimental
 */
export class Jobs {
  readonly #transport: Transport;

  /** Use `Ottla.jobs`. */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Yields the jobs in a state, sorted by topic, partition and offset, and fetches pages as needed. */
  list<T>(queue: string, state: JobState, options?: CallOptions): AsyncGenerator<JobDescription<T>, void> {
    return this.#jobs(queue, { state }, options);
  }

  /** Returns the selected jobs, with their histories. */
  async describe<T>(queue: string, job: JobSelector, options?: CallOptions): Promise<JobDescription<T>[]> {
    const jobs = [];
    for await (const description of this.#jobs<T>(queue, selectorFields(job), options)) jobs.push(description);
    return jobs;
  }

  /** Cancels waiting jobs, or discards dead letters. Returns their positions. */
  async cancel(queue: string, job: JobSelector, options?: CallOptions): Promise<Position[]> {
    return this.#change(queue, 'cancel', selectorFields(job), options);
  }

  /** Gives waiting jobs a new due time, up to 30 days ahead. They keep their attempts. Returns their positions. */
  async reschedule(queue: string, job: JobSelector, due: Due, options?: CallOptions): Promise<Position[]> {
    return this.#change(queue, 'reschedule', { ...selectorFields(job), ...due }, options);
  }

  /** Makes waiting jobs due immediately. Returns their positions. */
  runNow(queue: string, job: JobSelector, options?: CallOptions): Promise<Position[]> {
    return this.reschedule(queue, job, { delay_ms: 0 }, options);
  }

  /** Requeues the given dead letters, without retries. Returns their number. */
  async redrive(queue: string, deadLetters: Position[], options?: CallOptions): Promise<number> {
    return deadLetters.length === 0 ? 0 : this.#redrive(queue, { events: deadLetters.map(positionOf) }, options);
  }

  /** Requeues all dead letters, without retries. Returns their number. */
  redriveAll(queue: string, options?: CallOptions): Promise<number> {
    return this.#redrive(queue, { all: true }, options);
  }

  /** Dead-letters the unfinished jobs of a key, except one in flight, without retries. The queue must be ordered by key. */
  async clearKey(queue: string, key: string | Uint8Array, options: CallOptions & { topic?: string } = {}): Promise<ClearedKey> {
    const keyField = typeof key === 'string' ? { key } : { key_base64: Buffer.from(key).toString('base64') };
    const request = this.#post(queue, 'clear-key', 'dead', { ...keyField, topic: options.topic });
    return this.#transport.sendOnce(request, this.#transport.call(options));
  }

  /** Delivers the events that match the queue's filter, and that its earlier filters have skipped. Returns their number. */
  async backfill(queue: string, options?: CallOptions): Promise<number> {
    for (let total = 0; ; ) {
      const { count, complete } = await this.#transport.retry((send) => this.#backfillPage(send, queue), this.#transport.call(options));
      total += count;
      if (complete) return total;
    }
  }

  async *#jobs<T>(queue: string, conditions: object, options?: CallOptions): AsyncGenerator<JobDescription<T>, void> {
    let cursor: string | null | undefined;
    do {
      const path = this.#transport.path(['queue', queue, 'jobs'], { ...conditions, cursor });
      const page: JobPage<T> = await this.#transport.send({ method: 'GET', path, expects: 'events' }, this.#transport.call(options));
      this.#warnOfSkipped(queue, page);
      page.events.forEach(extractId);
      yield* page.events;
      cursor = page.next_cursor;
    } while (cursor);
  }

  async #redrive(queue: string, selection: object, options?: CallOptions): Promise<number> {
    const request = this.#post(queue, 'redrive', 'count', selection);
    const { count } = await this.#transport.sendOnce<{ count: number }>(request, this.#transport.call(options));
    return count;
  }

  async #backfillPage(send: Send, queue: string): Promise<{ count: number; complete: boolean }> {
    try {
      return await send(this.#post(queue, 'backfill', 'complete'));
    } catch (error) {
      // Space becomes free as the earlier pages are delivered.
      throw error instanceof OttlaError && error.code === 'too_many_queues' ? copyError(error, { retriable: true }) : error;
    }
  }

  async #change(queue: string, action: string, fields: object, options?: CallOptions): Promise<Position[]> {
    const request = this.#post(queue, action, 'jobs', fields);
    const response = await this.#transport.send<Skipped & { jobs: Position[] }>(request, this.#transport.call(options));
    this.#warnOfSkipped(queue, response);
    return response.jobs;
  }

  #post(queue: string, action: string, expects: string, body?: object): Request {
    return { method: 'POST', path: this.#transport.path(['queue', queue, action]), body, expects };
  }

  #warnOfSkipped(queue: string, { unreadable = [] }: Skipped): void {
    for (const { topic, partition, first_offset, last_offset, count } of unreadable) {
      const range = `offsets ${first_offset} to ${last_offset} of ${topic}-${partition}`;
      this.#transport.warn(`skipped ${count} unreadable jobs of queue ${queue} at ${range}`);
    }
  }
}

function selectorFields(job: JobSelector): object {
  return typeof job === 'string' ? { id: job } : positionOf(job);
}
