// A client for the Ottla HTTP API, for Node 26 and later. See docs/applications/clients.md.
import { consume, consumeBatches, transform, type Transformer } from './consumer.js';
import type { NewEvent, Receipt, StoredEvent, StreamEvent } from './events.js';
import type { BatchHandler, Handler } from './handler.js';
import type { Job } from './job.js';
import { Jobs } from './jobs.js';
import type { ConsumeOptions } from './member.js';
import { Producer, type ProducerOptions } from './producer.js';
import { Publisher } from './publisher.js';
import { type Page, type PageOptions, read, stream, type StreamOptions } from './reader.js';
import type * as types from './resource-types.js';
import { Resources, Schedules, Topics, Webhooks } from './resources.js';
import { TRANSACTIONS, withSequence } from './sequence.js';
import { commitTransaction, type TransactionEvent, type TransactionReceipt } from './transaction.js';
import { type CallOptions, type Options, signalOf, Transport } from './transport.js';
import { work, type WorkOptions } from './worker.js';

export type { Transformer } from './consumer.js';
export { OttlaError } from './errors.js';
export type { Key, NewEvent, Receipt, StoredEvent, StreamEvent } from './events.js';
export type { BatchHandler, Handler } from './handler.js';
export { type Job, Postpone, Rejected, RetryLater } from './job.js';
export type { ChangeOptions, ClearedKey, Jobs } from './jobs.js';
export type { ResentEvents, TimeRange } from './resend.js';
export type { ConsumeOptions } from './member.js';
export { Producer, type ProducerOptions } from './producer.js';
export type { Page, PageOptions, ReadOptions, StreamOptions } from './reader.js';
export type * from './resource-types.js';
export type {
  AttemptConditions, Resources, Schedules, Topics, WebhookConditions, Webhooks,
} from './resources.js';
export type { TokenSupplier } from './tokens.js';
export { type TraceContext, traceContextOf, withTraceContext } from './trace.js';
export type { TransactionEvent, TransactionReceipt } from './transaction.js';
export type { CallOptions, Options } from './transport.js';
export type { WorkOptions } from './worker.js';

/** A client for one deployment. It does not need to be closed. @stable */
export class Ottla {
  /** @experimental */
  readonly topics: Topics;
  /** @experimental */
  readonly queues: Resources<types.Queue, types.NewQueue, types.QueueChanges>;
  /** @experimental */
  readonly jobs: Jobs;
  /** @experimental */
  readonly webhooks: Webhooks;
  /** @experimental */
  readonly incomingWebhooks: Resources<types.IncomingWebhook, types.NewIncomingWebhook, types.IncomingWebhookChanges, { topic?: string }>;
  /** @experimental */
  readonly schedules: Schedules;
  readonly #transport: Transport;
  readonly #publisher: Publisher;

  /**
   * @param urls the server URL, or comma-separated node URLs; after a retriable error, the client switches to the next one
   * @throws TypeError if a URL, the token or a proxy's environment variable is malformed
   * @throws RangeError if `timeoutMs` is not positive
   */
  constructor(urls: string, options: Options = {}) {
    this.#transport = new Transport(urls, options);
    this.#publisher = new Publisher(this.#transport);
    this.topics = new Topics(this.#transport, 'topic');
    this.queues = new Resources(this.#transport, 'queue');
    this.jobs = new Jobs(this.#transport);
    this.webhooks = new Webhooks(this.#transport, 'webhook');
    this.incomingWebhooks = new Resources(this.#transport, 'incoming-webhook');
    this.schedules = new Schedules(this.#transport, 'schedule');
  }

  /**
   * Publishes one event, and resolves when it is committed. Concurrent calls are not ordered. Those without a signal may share a request.
   *
   * @throws OttlaError on a non-retriable error, or when `timeoutMs` has elapsed
   * @throws TypeError if JSON cannot represent the event
   */
  async publish(topic: string, event: NewEvent, options: CallOptions = {}): Promise<Receipt> {
    return this.#publisher.publish(topic, event, signalOf(options));
  }

  /**
   * Publishes up to 4 MiB of events to topics of one cluster atomically.
   *
   * @param options.id an idempotency key of 1 to 256 printable ASCII characters, which also prevents duplicates across calls
   * @throws OttlaError on a non-retriable error, or when `timeoutMs` has elapsed
   * @throws TypeError if JSON cannot represent an event
   */
  async transaction(events: TransactionEvent[], options: CallOptions & { id?: string } = {}): Promise<TransactionReceipt> {
    const call = this.#transport.call(options);
    if (options.id != null) return commitTransaction(this.#transport, { events }, call, options.id);
    return withSequence(TRANSACTIONS, (sequence) => commitTransaction(this.#transport, { ...sequence, events }, call));
  }

  /** Creates a batching producer for a topic. */
  producer(topic: string, options: ProducerOptions = {}): Producer {
    return new Producer(this.#transport, topic, options);
  }

  /**
   * Consumes a topic as a member of a group, until `options.signal` aborts. Events are handled one at a time, at least once: an offset is
   * committed only after its handler has completed, at the end of a page and every second. The next page is fetched meanwhile. No handler
   * starts for a partition that the member has lost, or after its session has expired.
   *
   * If the handler throws, the member leaves the group and the call rejects with that error. The group resumes at the failed event.
   *
   * @throws OttlaError on a non-retriable error
   */
  consume<T>(topic: string, options: ConsumeOptions, handle: Handler<StoredEvent<T>>): Promise<void> {
    return consume(this.#transport, topic, options, handle);
  }

  /**
   * Like `consume`, but calls the handler once for each page that has events. By default, that is up to 500 of them, or up to about
   * 1 MiB if the handler is fast. A batch may span partitions, and is in order within each. It is committed after its handler.
   *
   * If the handler throws, the call rejects with that error, and the group resumes at the start of the batch. The failure is reported to
   * the server only if the batch has one event. The handler does not run in the trace context of any event.
   *
   * @throws OttlaError on a non-retriable error
   * @experimental
   */
  consumeBatches<T>(topic: string, options: ConsumeOptions, handle: BatchHandler<StoredEvent<T>>): Promise<void> {
    return consumeBatches(this.#transport, topic, options, handle);
  }

  /**
   * Transforms a topic into others exactly once, as a member of a group, until `options.signal` aborts. The results of each page and its
   * offsets are committed in one transaction. Lower `maxEvents` if they could exceed 4 MiB.
   *
   * If `convert` throws, the call rejects with that error, and the group resumes at the start of the page.
   *
   * @throws OttlaError on a non-retriable error
   */
  transform<T>(topic: string, options: ConsumeOptions, convert: Transformer<T>): Promise<void> {
    return transform(this.#transport, topic, options, convert);
  }

  /**
   * Processes the events of a queue, until the signal aborts, or `maxJobs` or `stopWhenIdle` ends it. A lease is renewed while its handler
   * runs. See docs/jobs/workers.md.
   *
   * The event is accepted if the handler returns, dead-lettered if it throws `Rejected`, and delayed if it throws `Postpone`. After any
   * other error it is retried, by the queue's retry policy or after the delay of a `RetryLater`. Errors are logged. At the queue's time
   * limit, the attempt fails, `job.leaseLost` aborts, and the worker continues without waiting for the handler.
   *
   * @throws OttlaError on a non-retriable error, such as `queue_not_found`
   * @throws TypeError if the handler is a generator, or a signal is passed instead of the options
   */
  work<T>(queue: string, handle: Handler<Job<T>>, options: WorkOptions = {}): Promise<void> {
    return work(this.#transport, queue, handle, options);
  }

  /**
   * Yields the events of all partitions as they arrive. Stores nothing on the server, and resumes at its position after any outage.
   * In a backlog, it fetches one page ahead. With `key` and the order `newest`, it ends after the oldest event. With `until`, it ends after
   * the events that exist.
   *
   * @throws OttlaError on a non-retriable error
   */
  stream<T>(topic: string, options: StreamOptions = {}): AsyncGenerator<StreamEvent<T>, void> {
    return stream(this.#transport, topic, options);
  }

  /**
   * Reads one page of all partitions, or of one `key`. Pass its `cursor`, or that of an event, to the next call, or to `stream`. A page
   * without events is the end, unless it has `scan_limit_reached` or `skipped`.
   *
   * @throws OttlaError on a non-retriable error, or when `waitMs` and `timeoutMs` have elapsed
   */
  read<T>(topic: string, options: PageOptions = {}): Promise<Page<T>> {
    return read(this.#transport, topic, options);
  }

  /**
   * Creates or updates the resources of a manifest, like `ottla apply`. Requires the operator role. See docs/applications/manifests.md.
   *
   * @param yaml the text of the manifest
   * @throws OttlaError if the manifest is invalid, or could delete data and `force` is not set
   * @experimental
   */
  async apply(yaml: string, options: CallOptions & { dryRun?: boolean; force?: boolean } = {}): Promise<types.ManifestChanges> {
    const { dryRun: dry_run = false, force = false } = options;
    const request = { method: 'POST', path: this.#transport.path(['manifest']), body: { yaml, dry_run, force }, expects: 'changes' };
    return this.#transport.send(request, this.#transport.call(options));
  }

  /**
   * Sends an API request without retries, and returns the parsed response. A string body is sent verbatim.
   *
   * @throws OttlaError on an error response, a network failure, or a timeout after at most 30 s
   */
  async request<T = unknown>(method: string, path: string, body?: object | string, options: CallOptions = {}): Promise<T> {
    return this.#transport.sendOnce({ method, path, body, expects: () => true }, this.#transport.call(options));
  }
}
