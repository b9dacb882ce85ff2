import type { NewEvent, Receipt } from './events.js';
import { addTraceContext, currentTraceContext } from './trace.js';
import { copyError, OttlaError, type Problem, timeoutSignal, type Transport } from './transport.js';

export interface ProducerOptions {
  /** How long to wait for more events before sending a batch, in milliseconds. Default: 5. */
  lingerMs?: number;
  /** The size in bytes at which a batch is sent immediately. A larger event forms its own batch. Default: 256 KiB. */
  batchBytes?: number;
  /** The maximum total JSON size of unacknowledged events, in bytes. Default: 8 MiB. */
  bufferBytes?: number;
}

type PublishResponse = { events: { partition: number; offset: number; repeated?: boolean; error?: Problem }[] };

interface PendingEvent {
  json: string;
  sizeBytes: number;
  queuedAtMs: number;
  appended: false | 'unknown';
  resolve(receipt: Receipt): void;
  reject(error: unknown): void;
}

/** Publishes events in batches. Only one request is in flight at a time, which preserves the `send` order within each partition. */
export class Producer {
  readonly #transport: Transport;
  readonly #path: string;
  readonly #limits: Required<ProducerOptions>;
  #batch: PendingEvent[] = [];
  #batchBytes = 0;
  #bufferedBytes = 0;
  #endLinger = () => {};
  #lastDelivery = Promise.resolve();

  /** Use `Ottla.producer` to create a producer. */
  constructor(transport: Transport, topic: string, { lingerMs = 5, batchBytes = 256 << 10, bufferBytes = 8 << 20 }: ProducerOptions = {}) {
    this.#transport = transport;
    // A batch mixes callers, so its events must not get the trace headers that an instrumented `fetch` adds to the request.
    this.#path = transport.path(['events'], { topic, trace: batchBytes > 0 ? false : undefined });
    this.#limits = { lingerMs, batchBytes, bufferBytes };
  }

  /**
   * Queues an event. The promise resolves when the event is committed, or rejects with an `OttlaError`.
   * If the buffer is full, throws `buffer_full` synchronously, so that later events cannot be sent first. Await `flush`, then retry.
   */
  send(event: NewEvent): Promise<Receipt> {
    const traced = addTraceContext(event, currentTraceContext(this.#transport.options.traceContext));
    const json = JSON.stringify({ ...traced, id: event.id ?? crypto.randomUUID() });
    const sizeBytes = new TextEncoder().encode(json).length;
    if (this.#bufferedBytes > 0 && this.#bufferedBytes + sizeBytes > this.#limits.bufferBytes) {
      throw new OttlaError({ code: 'buffer_full', detail: 'The buffer is full: await flush().', retriable: true, appended: false });
    }
    if (this.#batch.length === 0 || this.#batchBytes + sizeBytes > this.#limits.batchBytes) this.#beginBatch();
    this.#batchBytes += sizeBytes;
    this.#bufferedBytes += sizeBytes;
    if (this.#batchBytes >= this.#limits.batchBytes) this.#endLinger();
    return new Promise((resolve, reject) => {
      this.#batch.push({ json, sizeBytes, queuedAtMs: performance.now(), appended: false, resolve, reject });
    });
  }

  /** Sends the buffered events immediately, and resolves when all have completed. Errors are reported through the promises of `send`. */
  flush(): Promise<void> {
    this.#endLinger();
    return this.#lastDelivery;
  }

  /** Starts a batch. It accepts events until it is full, or until its linger time has elapsed and the previous batch has completed. */
  #beginBatch(): void {
    const batch: PendingEvent[] = [];
    const linger = timeoutSignal(this.#limits.lingerMs);
    const lingered = new Promise((resolve) => (linger.signal.onabort = resolve));
    this.#lastDelivery = Promise.all([this.flush(), lingered]).then(async () => {
      if (this.#batch === batch) this.#batch = [];
      await this.#deliver(batch).catch((error) => batch.forEach((event) => event.reject(error)));
      for (const event of batch) this.#bufferedBytes -= event.sizeBytes;
    });
    this.#batch = batch;
    this.#batchBytes = 0;
    this.#endLinger = linger.end;
  }

  async #deliver(batch: PendingEvent[]): Promise<void> {
    const deadlineMs = batch.at(-1)!.queuedAtMs + this.#transport.retryMs;
    for (let failures = 0; ; failures++) {
      const failed = await this.#post(batch);
      if (failed.size === 0) return;
      batch = [...failed.keys()];
      const errors = [...failed.values()];
      const error = errors.find((each) => !each.retriable) ?? errors[0];
      if (error.retriable && performance.now() < deadlineMs) {
        await this.#transport.backOff(error, failures);
      } else if (!error.retriable && batch.length > 1 && [207, 400, 413, 422].includes(error.status ?? 0)) {
        // One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
        await this.#deliver(batch.slice(0, batch.length >> 1));
        return this.#deliver(batch.slice(batch.length >> 1));
      } else {
        return failed.forEach((last, event) => event.reject(copyError(last, { appended: event.appended })));
      }
    }
  }

  /** Makes one attempt to send a batch. Resolves the committed events, and returns the failed ones in order. */
  async #post(batch: PendingEvent[]): Promise<Map<PendingEvent, OttlaError>> {
    const failed = new Map<PendingEvent, OttlaError>();
    try {
      const body = `{"events":[${batch.map((event) => event.json)}]}`;
      const response = await this.#transport.request<PublishResponse>('POST', this.#path, body);
      batch.forEach((event, index) => {
        const { error, partition, offset, repeated = false } = response.events[index];
        if (error) failed.set(event, new OttlaError({ ...error, status: 207 }));
        else event.resolve({ partition, offset, repeated });
      });
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      for (const event of batch) failed.set(event, error);
    }
    failed.forEach((error, event) => (event.appended ||= error.appended));
    return failed;
  }
}
