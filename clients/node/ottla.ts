// A dependency-free client for the Ottla HTTP API, for Node 20 and later. See docs/clients.md.
import { consume, type ConsumeOptions, type ReadOptions, stream } from './consumer.js';
import type { NewEvent, Receipt, StoredEvent } from './events.js';
import type { Handler } from './handler.js';
import { Producer, type ProducerOptions } from './producer.js';
import { type Options, OttlaError, Transport } from './transport.js';
import { type Job, Rejected, RetryLater, Worker } from './worker.js';

export { OttlaError, Producer, Rejected, RetryLater };
export type { ConsumeOptions, Handler, Job, NewEvent, Options, ProducerOptions, ReadOptions, Receipt, StoredEvent };

/** A client for one deployment. It does not need to be closed. */
export class Ottla {
  readonly #transport: Transport;

  /**
   * @param urls the server URL, or comma-separated node URLs; after a retriable error, the client switches to the next one
   * @throws TypeError if a URL or the token is malformed
   */
  constructor(urls: string, options: Options = {}) {
    this.#transport = new Transport(urls, options);
  }

  /**
   * Publishes one event, and resolves when it is committed. Concurrent calls are not ordered.
   *
   * @throws OttlaError on a non-retriable error, or when `retryMs` has elapsed
   */
  async publish(topic: string, event: NewEvent): Promise<Receipt> {
    return new Producer(this.#transport, topic, { batchBytes: 0 }).send(event);
  }

  /** Creates a batching producer for a topic. */
  producer(topic: string, options: ProducerOptions = {}): Producer {
    return new Producer(this.#transport, topic, options);
  }

  /**
   * Consumes a topic as a member of a group, until `options.signal` aborts. Events are handled one at a time, at least once: an offset is
   * committed only after its handler has completed.
   *
   * If the handler throws, the member leaves the group and the call rejects with that error. The group resumes at the failed event.
   *
   * @throws OttlaError on a non-retriable error
   */
  consume<T>(topic: string, options: ConsumeOptions, handle: Handler<StoredEvent<T>>): Promise<void> {
    return consume(this.#transport, topic, options, handle);
  }

  /**
   * Processes the events of a queue one at a time, until `signal` aborts. The lease is renewed while the handler runs.
   *
   * The event is accepted if the handler returns, and dead-lettered if it throws `Rejected`. After any other error it is retried, by the
   * queue's retry policy or after the delay of a `RetryLater`. Errors are logged. After `signal` aborts, no handler starts, and a failure
   * of the running one uses no attempt. See docs/workers.md.
   *
   * @throws OttlaError on a non-retriable error, such as `queue_not_found`
   * @throws TypeError if the handler is a generator
   */
  work<T>(queue: string, handle: Handler<Job<T>>, signal?: AbortSignal): Promise<void> {
    return new Worker(this.#transport, queue, handle, signal).run();
  }

  /**
   * Yields the events of all partitions as they arrive, without a shared group. Resumes from its position after a retriable error.
   *
   * @throws OttlaError on a non-retriable error
   */
  stream<T>(topic: string, options: ReadOptions = {}): AsyncGenerator<StoredEvent<T>, void> {
    return stream(this.#transport, topic, options);
  }

  /**
   * Sends an API request without retries, and returns the parsed response. A string body is sent verbatim.
   *
   * @throws OttlaError on an error response, a network failure, or a timeout after 30 s
   */
  request<T = unknown>(method: string, path: string, body?: object | string, signal?: AbortSignal): Promise<T> {
    return this.#transport.request(method, path, body, signal);
  }
}
