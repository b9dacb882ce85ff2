import type { NewEvent, Receipt } from './events.js';
import { ANY_PARTITION, type Lane, Lanes, type Route, type Routed } from './lanes.js';
import { type Sequence, withSequence } from './sequence.js';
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
  hasId: boolean;
  queuedAtMs: number;
  mayBeAppended: boolean;
  isCommitted: boolean;
  resolve(receipt: Receipt): void;
  reject(error: unknown): void;
}

/** The last error of each event that is not committed, in the order of the batch. */
type Failures = Map<PendingEvent, OttlaError>;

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
    const json = JSON.stringify({ ...traced, id: event.id ?? undefined, partition: event.partition ?? undefined });
    const sizeBytes = new TextEncoder().encode(json).length;
    if (this.#bufferedBytes > 0 && this.#bufferedBytes + sizeBytes > this.#limits.bufferBytes) {
      throw new OttlaError({ code: 'buffer_full', detail: 'The buffer is full: await flush().', retriable: true, may_be_appended: false });
    }
    const route = routeOf(event);
    this.#bufferedBytes += sizeBytes;
    return new Promise((resolve, reject) => {
      const progress = { number: this.#sentCount++, queuedAtMs: performance.now(), mayBeAppended: false, isCommitted: false };
      const isFirst = this.#lanes.add({ ...progress, json, sizeBytes, route, hasId: event.id != null, resolve, reject });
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

  /**
   * Sends a batch, and completes the promise of each event.
   *
   * A request has either a sequence or an id for every event. Invariant: an event gets a generated id only if no attempt may have
   * appended it, and keeps that id.
   */
  async #deliver(batch: PendingEvent[]): Promise<void> {
    const failed = batch.some((event) => event.hasId)
      ? await this.#postWithIds(batch)
      : await withSequence(this.#topic, (sequence) => this.#postWithRetries(batch, sequence));
    const events = [...failed.keys()];
    // Under a new sequence, the server would not recognize what an earlier attempt has appended.
    const mayChangeRequest = events.every((event) => event.hasId || !event.mayBeAppended);
    const rejection = mayChangeRequest ? [...failed.values()].find((error) => !error.retriable) : undefined;
    if (rejection?.code === 'partition_out_of_range' && events.some((event) => event.chosenPartition !== undefined)) {
      // The topic may have been re-created with fewer partitions.
      for (const event of events) event.chosenPartition = undefined;
      await this.#deliver(events);
    } else if (events.length > 1 && [400, 413, 422].includes(rejection?.status ?? 0)) {
      // One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
      await this.#deliver(events.slice(0, events.length >> 1));
      await this.#deliver(events.slice(events.length >> 1));
    } else {
      failed.forEach((error, event) => event.reject(copyError(error, { may_be_appended: event.mayBeAppended })));
    }
  }

  #postWithIds(batch: PendingEvent[]): Promise<Failures> {
    for (const event of batch) {
      if (!event.hasId) event.json = withFields(event.json, { id: crypto.randomUUID() });
      event.hasId = true;
    }
    return this.#postWithRetries(batch);
  }

  /** Repeats a request while an event has a retriable error. With a sequence, it is unchanged; with ids, it has only the failed events. */
  async #postWithRetries(batch: PendingEvent[], sequence?: Sequence): Promise<Failures> {
    const deadlineMs = batch.at(-1)!.queuedAtMs + this.#transport.retryMs;
    for (let failures = 0; ; failures++) {
      const failed = await this.#post(batch, sequence);
      if (sequence && isSequenceRefused(failed)) return this.#postWithIds([...failed.keys()]);
      const error = [...failed.values()].find((each) => each.retriable);
      if (!error || performance.now() >= deadlineMs) return failed;
      if (!sequence) batch = [...failed.keys()];
      await this.#transport.backOff(error, failures);
    }
  }

  /** Makes one attempt to send a batch, and resolves the committed events. */
  async #post(batch: PendingEvent[], sequence?: Sequence): Promise<Failures> {
    const failed: Failures = new Map();
    try {
      const body = withFields(`{"events":[${batch.map(jsonOf)}]}`, sequence);
      const response = await this.#transport.request<PublishResponse>('POST', this.#path, body).catch(resultsOf);
      batch.forEach((event, index) => {
        if (event.isCommitted) return;
        const { error, partition, offset, repeated = false } = response.events[index];
        event.isCommitted = !error;
        if (error) failed.set(event, new OttlaError(error));
        else event.resolve({ cluster: response.cluster, partition, offset, repeated });
        if (!error && !repeated && this.#lanes.isMisrouted(event, partition)) this.#partitionCountExpiresAtMs = -Infinity;
      });
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      for (const event of batch) if (!event.isCommitted) failed.set(event, error);
    }
    // A gateway's 413 does not say so, but the server has not received the request.
    failed.forEach((error, event) => (event.mayBeAppended ||= error.mayBeAppended && error.status !== 413));
    return failed;
  }
}

/** Returns whether the server has no space for the producer, and no attempt may have appended any of the failed events. */
function isSequenceRefused(failed: Failures): boolean {
  const isFull = [...failed.values()].some((error) => error.code === 'too_many_producers');
  return isFull && [...failed.keys()].every((event) => !event.mayBeAppended);
}

function resultsOf(error: unknown): PublishResponse {
  if (error instanceof PartlyCommitted) return error.response as PublishResponse;
  throw error;
}

function jsonOf({ json, chosenPartition }: PendingEvent): string {
  return chosenPartition === undefined ? json : withFields(json, { partition: chosenPartition });
}

/** Adds fields to the text of a JSON object. */
function withFields(json: string, fields?: object): string {
  if (!fields) return json;
  return json === '{}' ? JSON.stringify(fields) : `${JSON.stringify(fields).slice(0, -1)},${json.slice(1)}`;
}

function routeOf({ id, partition, key, key_base64, key_schema_id }: NewEvent): Route {
  if (partition != null) return Number(partition);
  if (key_schema_id != null) return null;
  if (key_base64 != null) return Buffer.from(String(key_base64), 'base64');
  return key == null && id == null ? ANY_PARTITION : String(key ?? id);
}
