import type { NewEvent, Receipt } from './events.js';
import { type Lane, Lanes, type Route, type Routed } from './lanes.js';
import { addTraceContext, currentTraceContext } from './trace.js';
import { copyError, OttlaError, PartlyCommitted, type Problem, type Transport } from './transport.js';

/** @stable */
export interface ProducerOptions {
  /** How long to wait for more events before sending a batch, in milliseconds. Default: 5. */
  lingerMs?: number;
  /** The size in bytes at which a batch is sent immediately. A larger event forms its own batch. Default: 256 KiB. */
  batchBytes?: number;
  /** The maximum total JSON size of unacknowledged events, in bytes. Default: 8 MiB. */
  bufferBytes?: number;
}

type TopicResponse = { partitions: number; schema_validation?: string };

type PublishResponse = { cluster: string; events: { partition: number; offset: number; repeated?: boolean; error?: Problem }[] };

interface PendingEvent extends Routed {
  json: string;
  queuedAtMs: number;
  mayBeAppended: boolean;
  resolve(receipt: Receipt): void;
  reject(error: unknown): void;
}

const PARTITION_COUNT_MAX_AGE_MS = 60_000;

/** Publishes events in batches, in `send` order within each partition. With a backlog, up to five requests are in flight. @stable */
export class Producer {
  readonly #transport: Transport;
  readonly #topic: string;
  readonly #path: string;
  readonly #limits: Required<ProducerOptions>;
  readonly #lanes = new Lanes<PendingEvent>();
  /** The pending flushes, oldest first. Each waits for the events below its number. */
  readonly #flushes: { number: number; resolve(): void }[] = [];
  #sentCount = 0;
  #bufferedBytes = 0;
  #lingerTimer: ReturnType<typeof setTimeout> | undefined;
  #partitionCount = 1;
  #partitionCountExpiresAtMs = -Infinity;

  /** Use `Ottla.producer` to create a producer. @internal */
  constructor(transport: Transport, topic: string, { lingerMs = 5, batchBytes = 256 << 10, bufferBytes = 8 << 20 }: ProducerOptions = {}) {
    this.#transport = transport;
    this.#topic = topic;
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
    const id = event.id ?? crypto.randomUUID();
    const json = JSON.stringify({ ...traced, id });
    const sizeBytes = new TextEncoder().encode(json).length;
    if (this.#bufferedBytes > 0 && this.#bufferedBytes + sizeBytes > this.#limits.bufferBytes) {
      throw new OttlaError({ code: 'buffer_full', detail: 'The buffer is full: await flush().', retriable: true, may_be_appended: false });
    }
    const route = routeOf(event, id);
    this.#bufferedBytes += sizeBytes;
    return new Promise((resolve, reject) => {
      const number = this.#sentCount++;
      const isFirst = this.#lanes.add({ json, number, sizeBytes, route, queuedAtMs: performance.now(), mayBeAppended: false, resolve, reject });
      if (isFirst || this.#lanes.waitingBytes >= this.#limits.batchBytes) this.#sendDueBatches();
    });
  }

  /** Sends the buffered events immediately, and resolves when all have completed. Errors are reported through the promises of `send`. */
  flush(): Promise<void> {
    return new Promise((resolve) => {
      this.#flushes.push({ number: this.#sentCount, resolve });
      this.#sendDueBatches();
    });
  }

  /** Completes the flushes that are done, starts the batches that are due, and sets a timer for the next. */
  #sendDueBatches(): void {
    clearTimeout(this.#lingerTimer);
    while (this.#flushes.length > 0 && this.#flushes[0].number <= this.#lanes.firstIncomplete) this.#flushes.shift()!.resolve();
    const partitionCount = this.#hasPartitionCount() ? this.#partitionCount : 1;
    for (let lane = this.#lanes.next(partitionCount); lane; lane = this.#lanes.next(partitionCount)) {
      const [first] = lane.waiting;
      const lingerMs = first.queuedAtMs + this.#limits.lingerMs - performance.now();
      const isFlushed = first.number < (this.#flushes.at(-1)?.number ?? 0);
      if (lingerMs > 0 && !isFlushed && this.#lanes.waitingBytes < this.#limits.batchBytes) {
        this.#lingerTimer = setTimeout(() => this.#sendDueBatches(), lingerMs);
        return;
      }
      this.#lanes.beginBatch(lane, this.#limits.batchBytes);
      void this.#sendBatch(lane);
    }
  }

  async #sendBatch(lane: Lane<PendingEvent>): Promise<void> {
    const batch = lane.inFlight;
    await this.#deliver(batch).catch((error) => batch.forEach((event) => event.reject(error)));
    for (const event of batch) this.#bufferedBytes -= event.sizeBytes;
    if (this.#lanes.hasBacklog && !this.#hasPartitionCount()) await this.#fetchPartitionCount();
    lane.inFlight = [];
    this.#sendDueBatches();
  }

  #hasPartitionCount(): boolean {
    return performance.now() < this.#partitionCountExpiresAtMs;
  }

  /** A failure only limits the producer to one request in flight, until the count expires. */
  async #fetchPartitionCount(): Promise<void> {
    try {
      const topic = await this.#transport.request<TopicResponse>('GET', this.#transport.path(['topic', this.#topic]));
      // The server may encode the keys of a framed topic, so their partitions cannot be predicted.
      this.#partitionCount = topic.schema_validation === 'framed' ? 1 : topic.partitions;
    } catch {
      this.#partitionCount = 1;
    }
    this.#partitionCountExpiresAtMs = performance.now() + PARTITION_COUNT_MAX_AGE_MS;
  }

  async #deliver(batch: PendingEvent[]): Promise<void> {
    const deadlineMs = batch.at(-1)!.queuedAtMs + this.#transport.retryMs;
    for (let failures = 0; ; failures++) {
      const failed = await this.#post(batch);
      if (failed.size === 0) return;
      batch = [...failed.keys()];
      const errors = [...failed.values()];
      const error = errors.find((each) => !each.retriable) ?? errors[0];
      const differ = errors.some((each) => each.code !== error.code);
      if (error.retriable && performance.now() < deadlineMs) {
        await this.#transport.backOff(error, failures);
      } else if (!error.retriable && batch.length > 1 && (differ || [400, 413, 422].includes(error.status ?? 0))) {
        // One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
        await this.#deliver(batch.slice(0, batch.length >> 1));
        return this.#deliver(batch.slice(batch.length >> 1));
      } else {
        return failed.forEach((last, event) => event.reject(copyError(last, { may_be_appended: event.mayBeAppended })));
      }
    }
  }

  /** Makes one attempt to send a batch. Resolves the committed events, and returns the failed ones in order. */
  async #post(batch: PendingEvent[]): Promise<Map<PendingEvent, OttlaError>> {
    const failed = new Map<PendingEvent, OttlaError>();
    try {
      const body = `{"events":[${batch.map((event) => event.json)}]}`;
      const response = await this.#transport.request<PublishResponse>('POST', this.#path, body).catch(resultsOf);
      batch.forEach((event, index) => {
        const { error, partition, offset, repeated = false } = response.events[index];
        if (error) failed.set(event, new OttlaError(error));
        else event.resolve({ cluster: response.cluster, partition, offset, repeated });
        if (!error && !repeated && this.#lanes.isMisrouted(event, partition)) this.#partitionCountExpiresAtMs = -Infinity;
      });
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      for (const event of batch) failed.set(event, error);
    }
    failed.forEach((error, event) => (event.mayBeAppended ||= error.mayBeAppended));
    return failed;
  }
}

function resultsOf(error: unknown): PublishResponse {
  if (error instanceof PartlyCommitted) return error.response as PublishResponse;
  throw error;
}

function routeOf({ partition, key, key_base64, key_schema_id }: NewEvent, id: string): Route {
  if (partition != null) return Number(partition);
  if (key_schema_id != null) return null;
  return key_base64 == null ? String(key ?? id) : Buffer.from(String(key_base64), 'base64');
}
