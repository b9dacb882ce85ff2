import type { Request } from './endpoint.js';
import { extractId, keyField } from './events.js';
import { resend, type ResentEvents, type TimeRange } from './resend.js';
import type { ChangedJobs, JobConditions, JobDescription, JobSelector, Position } from './resource-types.js';
import { positionOf } from './resources.js';
import type { CallOptions, Transport } from './transport.js';

type Skipped = { unreadable?: { topic: string; partition: number; first_offset: number; last_offset: number; count: number }[] };
type Due = { delay_ms: number } | { due_at: Date | string };
type Selection = JobSelector | Position[];
type Paged = Skipped & { next_cursor: string | null };
type JobPage<T> = Paged & { events: JobDescription<T>[]; errors: { error: string | null; count: number }[] };
type ChangePage = Paged & { count: number; skipped: number; jobs?: Position[] };

/** With `dryRun`, a call only counts the jobs that it would change. @experimental */
export type ChangeOptions = CallOptions & { dryRun?: boolean };

/** `dead` counts the new dead letters. If `complete` is false, the call must be repeated later. @experimental */
export type ClearedKey = { dead: number; complete: boolean };

/**
 * Inspects and changes the jobs of queues and webhooks. See docs/jobs/managing-jobs.md. Unless a method says otherwise, it retries for
 * `timeoutMs`, which starts again with each page. An id or position that matches nothing fails with `job_not_found`, and its change in
 * flight with `job_not_waiting`. A change by conditions may take several requests, so it can fail after it has changed some jobs, and its
 * counts omit those of a lost response. Jobs whose events the server cannot read are skipped with a warning.
 *
 * @experimental
 */
export class Jobs {
  readonly #transport: Transport;

  /** Use `Ottla.jobs`. */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Yields the selected jobs, sorted by topic, partition and offset, and fetches pages as needed. */
  async *list<T>(queue: string, jobs: JobSelector, options?: CallOptions): AsyncGenerator<JobDescription<T>, void> {
    for await (const page of this.#pages<T>(queue, selectorFields(jobs), options)) {
      page.events.forEach(extractId);
      yield* page.events;
    }
  }

  /** Returns the selected jobs. They have their histories and outcomes if they are selected by id or position. */
  async describe<T>(queue: string, jobs: JobSelector, options?: CallOptions): Promise<JobDescription<T>[]> {
    const descriptions = [];
    for await (const description of this.list<T>(queue, jobs, options)) descriptions.push(description);
    return descriptions;
  }

  /** Returns the number of jobs for each last error, the most frequent first. Jobs without one are counted under the empty string. */
  async countByError(queue: string, jobs: JobConditions | { all: true }, options?: CallOptions): Promise<Map<string, number>> {
    const counts = new Map<string, number>();
    for await (const page of this.#pages(queue, { ...selectorFields(jobs), view: 'summary' }, options)) {
      for (const { error, count } of page.errors) counts.set(error ?? '', (counts.get(error ?? '') ?? 0) + count);
    }
    return new Map([...counts].sort(([, one], [, other]) => other - one));
  }

  /** Cancels waiting jobs, or discards dead letters. */
  cancel(queue: string, jobs: Selection, options?: ChangeOptions): Promise<ChangedJobs> {
    return this.#change(queue, 'cancel', jobs, options);
  }

  /** Gives waiting jobs a new due time, up to 30 days ahead. They keep their attempts. */
  reschedule(queue: string, jobs: Selection, due: Due, options?: ChangeOptions): Promise<ChangedJobs> {
    return this.#change(queue, 'reschedule', jobs, options, due);
  }

  /** Makes waiting jobs due immediately. */
  runNow(queue: string, jobs: Selection, options?: ChangeOptions): Promise<ChangedJobs> {
    return this.reschedule(queue, jobs, { delay_ms: 0 }, options);
  }

  /** Requeues dead letters, without retries. */
  redrive(queue: string, jobs: Selection, options?: ChangeOptions): Promise<ChangedJobs> {
    return this.#change(queue, 'redrive', jobs, options);
  }

  /** Discards dead letters, or an event that blocks an ordered queue, without retries. They remain in their topics. */
  discard(queue: string, jobs: Selection, options?: ChangeOptions): Promise<ChangedJobs> {
    return this.#change(queue, 'discard', jobs, options);
  }

  /** Dead-letters the unfinished jobs of a key, except one in flight, without retries. The queue must be ordered by key. */
  async clearKey(queue: string, key: string | Uint8Array, options: CallOptions & { topic?: string } = {}): Promise<ClearedKey> {
    const keyField = typeof key === 'string' ? { key } : { key_base64: Buffer.from(key).toString('base64') };
    const request = this.#post(queue, 'clear-key', 'dead', { ...keyField, topic: options.topic });
    return this.#transport.sendOnce(request, this.#transport.call(options));
  }

  /**
   * Delivers one event again, or those of a time range, if they match the queue's filter. This may repeat a finished job, and never
   * doubles an unfinished one. A range leaves out cancelled jobs.
   */
  async resend(queue: string, events: Position | TimeRange, options?: ChangeOptions): Promise<ResentEvents> {
    return resend(this.#transport, this.#transport.path(['queue', queue, 'resend']), events, options);
  }

  async *#pages<T>(queue: string, query: object, options?: CallOptions): AsyncGenerator<JobPage<T>, void> {
    let cursor: string | null | undefined;
    do {
      const path = this.#transport.path(['queue', queue, 'jobs'], { ...query, cursor });
      const page: JobPage<T> = await this.#transport.send({ method: 'GET', path, expects: 'events' }, this.#transport.call(options));
      this.#warnOfSkipped(queue, page);
      yield page;
      cursor = page.next_cursor;
    } while (cursor);
  }

  async #change(queue: string, action: string, jobs: Selection, options: ChangeOptions = {}, due?: Due): Promise<ChangedJobs> {
    const total: ChangedJobs = { count: 0, skipped: 0, jobs: [] };
    if (Array.isArray(jobs) && jobs.length === 0) return total;
    const selector = Array.isArray(jobs) ? { events: jobs.map(positionOf) } : selectorFields(jobs);
    // A repeated redrive or discard could reach a job that has failed again in between.
    const method = action === 'redrive' || action === 'discard' ? 'sendOnce' : 'send';
    let cursor: string | undefined;
    do {
      const request = this.#post(queue, action, 'count', { ...selector, ...due, dry_run: options.dryRun, cursor });
      const page: ChangePage = await this.#transport[method]<ChangePage>(request, this.#transport.call(options));
      this.#warnOfSkipped(queue, page);
      total.count += page.count;
      total.skipped += page.skipped;
      total.jobs.push(...(page.jobs ?? []));
      cursor = page.next_cursor ?? undefined;
    } while (cursor);
    return total;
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

function selectorFields(jobs: JobSelector): object {
  if (typeof jobs === 'string') return { id: jobs };
  if ('offset' in jobs) return positionOf(jobs);
  for (const [name, value] of Object.entries(jobs)) {
    // Omitting the condition would select more jobs.
    if (value == null) throw new TypeError(`The condition "${name}" is ${value}.`);
  }
  const { key, ...others }: JobConditions & { all?: true } = jobs;
  return key === undefined ? others : { ...others, ...keyField(key) };
}
