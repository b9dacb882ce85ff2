import { type Cancel, schedule } from './deadline.js';
import { copyError, OttlaError, PartlyCommitted, type Problem } from './errors.js';
import { encodeBytes, type NewEvent, type Receipt } from './events.js';
import { toJson } from './json.js';
import { ANY_PARTITION, type Lane, Lanes, type Route, type Routed } from './lanes.js';
import { type Sequence, withSequence } from './sequence.js';
import { addTraceContext, currentTraceContext } from './trace.js';
import { type Call, type Send, signalOf, type Transport } from './transport.js';

/** @stable */
export interface ProducerOptions {
  /** How long to wait for more events before sending a batch, in milliseconds. Default: 5. */
  lingerMs?: number;
  /** The size in bytes at which a batch is sent immediately. A larger event forms its own batch. Default: 256 KiB. */
  batchBytes?: number;
  /** The total JSON size of unacknowledged events at which the buffer is full and `ready` waits, in bytes. Default: 8 MiB. */
  bufferBytes?: number;
  /** Cancels all incomplete and later sends, which reject with the signal's reason. Events that were already sent may still be stored. */
  signal?: AbortSignal;
}

type TopicResponse = { partitions: number; schema_validation?: string };

type PublishResponse = { cluster: string; events: { partition: number; offset: number; repeated?: boolean; error?: Problem }[] };

interface PendingEvent extends Routed {
  json: string;
  hasId: boolean;
  hasTimestamp: boolean;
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
  readonly #limits: { lingerMs: number; batchBytes: number; bufferBytes: number };
  readonly #signal: AbortSignal | undefined;
  /** The kinds of failures that have been logged. Undefined if the caller awaits its send, so that none needs to be. */
  readonly #loggedCodes: Set<string> | undefined;
  readonly #lanes = new Lanes<PendingEvent>();
  /** The pending flushes, oldest first. Each waits for the events below its number. */
  readonly #flushes: { number: number; resolve(): void }[] = [];
  readonly #spaceWaiters: (() => void)[] = [];
  #sentCount = 0;
  #bufferedBytes = 0;
  /** False for the single event of `Ottla.publish`, on which its caller waits. */
  readonly #isBuffered: boolean;
  #cancelLinger: Cancel | undefined;
  #partitionCount = 1;
  #partitionCountExpiresAtMs = -Infinity;
  /** When the limit on ids last delayed a batch. The deadline of the events behind that batch starts no earlier. */
  #idLimitAtMs = -Infinity;

  /** Use `Ottla.producer` to create a producer. @internal */
  constructor(transport: Transport, topic: string, options: ProducerOptions, { isBuffered = true } = {}) {
    const { lingerMs = 5, batchBytes = 256 << 10, bufferBytes = 8 << 20 } = options;
    this.#transport = transport;
    this.#topic = topic;
    // A batch mixes callers, so its events must not get the trace headers that instrumentation adds to the request.
    this.#path = transport.path(['events'], { topic, trace: batchBytes > 0 ? false : undefined });
    this.#limits = { lingerMs, batchBytes, bufferBytes };
    for (const [name, limit] of Object.entries(this.#limits)) {
      if (!Number.isFinite(limit) || limit < 0) throw new RangeError(`${name} must be a finite number of at least 0, not ${limit}.`);
    }
    this.#signal = signalOf(options);
    this.#isBuffered = isBuffered;
    this.#loggedCodes = isBuffered ? new Set() : undefined;
  }

  /**
   * Queues an event. The promise resolves when the event is committed, or rejects with an `OttlaError`. The first failure with each code is
   * also logged. A batch has the deadline of its newest event, which starts at the end of that event's linger.
   *
   * A full buffer rejects nothing. A caller that does not await this promise must await `ready` first, or the buffer grows without a limit.
   *
   * @throws TypeError if JSON cannot represent the event
   */
  send(event: NewEvent): Promise<Receipt> {
    const traced = addTraceContext(encodeBytes(event), currentTraceContext(this.#transport.options.traceContext));
    const { id, partition, timestamp } = event;
    const json = toJson({ ...traced, id: id ?? undefined, partition: partition ?? undefined, timestamp: timestamp ?? undefined });
    const sizeBytes = new TextEncoder().encode(json).length;
    const route = routeOf(traced);
    this.#bufferedBytes += sizeBytes;
    return new Promise((resolve, reject) => {
      const progress = { number: this.#sentCount++, queuedAtMs: performance.now(), mayBeAppended: false, isCommitted: false };
      const fields = { json, sizeBytes, hasId: id != null, hasTimestamp: timestamp != null };
      const isFirst = this.#lanes.add({ ...progress, ...fields, route, resolve, reject });
      if (isFirst || !this.#mayLinger()) this.#sendDueBatches();
    });
  }

  /** Resolves once the buffer is not full. */
  async ready(): Promise<void> {
    while (this.#isFull()) await new Promise<void>((resolve) => this.#spaceWaiters.push(resolve));
  }

  #isFull(): boolean {
    return this.#bufferedBytes > 0 && this.#bufferedBytes >= this.#limits.bufferBytes;
  }

  #mayLinger(): boolean {
    return this.#lanes.waitingBytes < this.#limits.batchBytes && !this.#isFull();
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
    this.#cancelLinger?.();
    while (this.#flushes.length > 0 && this.#flushes[0].number <= this.#lanes.firstIncomplete) this.#flushes.shift()!.resolve();
    const partitionCount = this.#hasPartitionCount() ? this.#partitionCount : 1;
    for (let lane = this.#lanes.next(partitionCount); lane; lane = this.#lanes.next(partitionCount)) {
      const [first] = lane.waiting;
      const lingerMs = first.queuedAtMs + this.#limits.lingerMs - performance.now();
      const isFlushed = first.number < (this.#flushes.at(-1)?.number ?? 0) || this.#signal?.aborted;
      if (lingerMs > 0 && !isFlushed && this.#mayLinger()) {
        this.#cancelLinger = schedule(lingerMs, this.#signal, () => this.#sendDueBatches());
        return;
      }
      this.#lanes.beginBatch(lane, this.#limits.batchBytes);
      void this.#sendBatch(lane);
    }
  }

  async #sendBatch(lane: Lane<PendingEvent>): Promise<void> {
    const batch = lane.inFlight;
    const dueAtMs = Math.min(performance.now(), batch.at(-1)!.queuedAtMs + this.#limits.lingerMs);
    await this.#deliver(batch, dueAtMs).catch((error) => batch.forEach((event) => this.#fail(event, error)));
    for (const event of batch) this.#bufferedBytes -= event.sizeBytes;
    for (const resolve of this.#spaceWaiters.splice(0)) resolve();
    if (this.#lanes.hasBacklog && !this.#hasPartitionCount()) await this.#fetchPartitionCount(this.#startCall(batch, dueAtMs));
    lane.inFlight = [];
    this.#sendDueBatches();
  }

  /** The server recognizes a retry only for a limited time, so the deadline of an event that may be appended never moves. */
  #startCall(batch: PendingEvent[], startMs: number): Call {
    const mayBeAppended = batch.some((event) => event.mayBeAppended);
    const call = this.#transport.call({ signal: this.#signal }, mayBeAppended ? startMs : Math.max(startMs, this.#idLimitAtMs));
    return this.#isBuffered ? { ...call, waitsAtLimits: true } : call;
  }

  #fail(event: PendingEvent, error: unknown): void {
    if (event.isCommitted) return;
    event.reject(error);
    const code = error instanceof OttlaError ? error.code : String((error as Error)?.name);
    if (!this.#loggedCodes || this.#loggedCodes.has(code)) return;
    this.#loggedCodes.add(code);
    this.#transport.warn(`A send to topic ${this.#topic} failed with ${code}, which is logged only once: ${(error as Error)?.message}`);
  }

  #hasPartitionCount(): boolean {
    return performance.now() < this.#partitionCountExpiresAtMs;
  }

  /** A failure only limits the producer to one request in flight, until the count expires. */
  async #fetchPartitionCount(call: Call): Promise<void> {
    try {
      const request = { method: 'GET', path: this.#transport.path(['topic', this.#topic]), expects: 'partitions' };
      const topic = await this.#transport.sendOnce<TopicResponse>(request, call);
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
   *
   * @param startMs the value of `performance.now()` from which the deadline counts
   */
  async #deliver(batch: PendingEvent[], startMs: number): Promise<void> {
    if (batch.length === 0) return;
    // The parts of a split batch may still exceed the size that their predecessors have found.
    if (batch.length > 1 && sizeOf(batch) > this.#limits.batchBytes) return this.#deliverHalves(batch, startMs);
    const call = this.#startCall(batch, startMs);
    const failed = batch.some((event) => event.hasId)
      ? await this.#postWithIds(batch, call)
      : await withSequence(this.#topic, (sequence) => this.#postWithRetries(batch, call, sequence));
    const events = [...failed.keys()];
    if (events.length > 1 && [...failed.values()].some(isRequestTooLarge)) {
      this.#limits.batchBytes = Math.min(this.#limits.batchBytes, Math.ceil(sizeOf(events) / 2));
    }
    // Under a new sequence, the server would not recognize what an earlier attempt has appended.
    const mayChangeRequest = events.every((event) => event.hasId || !event.mayBeAppended);
    const rejection = mayChangeRequest ? [...failed.values()].find((error) => !error.retriable) : undefined;
    if (rejection?.code === 'partition_out_of_range' && events.some((event) => event.chosenPartition !== undefined)) {
      // The topic may have been re-created with fewer partitions.
      for (const event of events) event.chosenPartition = undefined;
      await this.#deliver(events, call.deadline.startMs);
    } else if (events.length > 1 && [400, 413, 422].includes(rejection?.status ?? 0)) {
      // One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
      await this.#deliverHalves(events, call.deadline.startMs);
    } else if (batch.length > 1 && isAtIdLimit(failed)) {
      // A large batch may never fit, so only a single event waits.
      await this.#deliverHalves(events, call.deadline.startMs);
    } else {
      failed.forEach((error, event) => this.#fail(event, copyError(error, { may_be_appended: event.mayBeAppended })));
    }
  }

  async #deliverHalves(batch: PendingEvent[], startMs: number): Promise<void> {
    await this.#deliver(batch.slice(0, batch.length >> 1), startMs);
    await this.#deliver(batch.slice(batch.length >> 1), startMs);
  }

  /** By its unchanged timestamp, the server tells a retry from a publish that replaces a cancelled job. */
  #postWithIds(batch: PendingEvent[], call: Call): Promise<Failures> {
    const timestamp = Date.now();
    for (const event of batch) {
      if (!event.hasId) event.json = withFields(event.json, { id: crypto.randomUUID() });
      if (!event.hasTimestamp) event.json = withFields(event.json, { timestamp });
      event.hasId = true;
      event.hasTimestamp = true;
    }
    return this.#postWithRetries(batch, call);
  }

  /** Repeats a request while an event has a retriable error. With a sequence, it is unchanged; with ids, it has only the failed events. */
  async #postWithRetries(batch: PendingEvent[], call: Call, sequence?: Sequence): Promise<Failures> {
    const canSplit = batch.length > 1;
    let failed: Failures = new Map();
    const attempt = async (send: Send) => {
      const wasAtIdLimit = isAtIdLimit(failed);
      failed = await this.#post(send, batch, sequence);
      if (wasAtIdLimit || isAtIdLimit(failed)) this.#idLimitAtMs = performance.now();
      if (!sequence) batch = [...failed.keys()];
      const error = [...failed.values()].find((each) => each.retriable);
      if (!error || (sequence && isSequenceRefused(failed)) || (canSplit && isAtIdLimit(failed))) return;
      throw copyError(error, { may_be_appended: batch.some((event) => event.mayBeAppended) });
    };
    try {
      await this.#transport.retry(attempt, call);
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      for (const [event, last] of failed) if (last.code === 'no_response') failed.set(event, error);
      return failed;
    }
    return sequence && isSequenceRefused(failed) ? this.#postWithIds([...failed.keys()], call) : failed;
  }

  /** Makes one attempt to send a batch, and resolves the committed events. */
  async #post(send: Send, batch: PendingEvent[], sequence?: Sequence): Promise<Failures> {
    const failed: Failures = new Map();
    try {
      const body = withFields(`{"events":[${batch.map(jsonOf)}]}`, sequence);
      const expects = (response: unknown) => (response as PublishResponse | undefined)?.events?.length === batch.length;
      const response = await send<PublishResponse>({ method: 'POST', path: this.#path, body, expects }).catch(resultsOf);
      batch.forEach((event, index) => {
        if (event.isCommitted) return;
        const { error, partition, offset, repeated = false } = response.events[index];
        event.isCommitted = !error;
        if (error) failed.set(event, new OttlaError(error));
        else event.resolve({ cluster: response.cluster, topic: this.#topic, partition, offset, repeated });
        if (!error && !repeated && this.#lanes.isMisrouted(event, partition)) this.#partitionCountExpiresAtMs = -Infinity;
      });
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      for (const event of batch) if (!event.isCommitted) failed.set(event, error);
    }
    failed.forEach((error, event) => (event.mayBeAppended ||= error.mayBeAppended));
    return failed;
  }
}

/** Returns whether the server has no space for the producer, and no attempt may have appended any of the failed events. */
function isSequenceRefused(failed: Failures): boolean {
  const isFull = [...failed.values()].some((error) => error.code === 'too_many_producers');
  return isFull && [...failed.keys()].every((event) => !event.mayBeAppended);
}

function isAtIdLimit(failed: Failures): boolean {
  return [...failed.values()].some((error) => error.code === 'too_many_ids');
}

/** An event above its topic's limit says nothing about the size of requests. */
function isRequestTooLarge({ status, code }: OttlaError): boolean {
  return status === 413 && code !== 'record_too_large';
}

function sizeOf(batch: PendingEvent[]): number {
  return batch.reduce((sum, event) => sum + event.sizeBytes, 0);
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
