import { copyError, OttlaError, PartlyCommitted, type Problem } from './errors.js';
import { encodeBytes, type NewEvent, type Receipt } from './events.js';
import { toJson } from './json.js';
import { ANY_PARTITION, type Route, type Routed } from './lanes.js';
import { type Sequence, withSequence } from './sequence.js';
import { addTraceContext, currentTraceContext } from './trace.js';
import type { Call, Send, Transport } from './transport.js';

type PublishResponse = { cluster: string; events: { partition: number; offset: number; repeated?: boolean; error?: Problem }[] };

/** An encoded event whose promise may still be pending. */
export interface PendingEvent extends Routed {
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

type SenderOptions = {
  batchBytes: number;
  signal: AbortSignal | undefined;
  onAppended?(event: PendingEvent, partition: number): void;
  onFailure?(error: unknown): void;
};

/**
 * Encodes an event, and returns it with the promise of its receipt.
 *
 * @throws TypeError if JSON cannot represent the event
 */
export function encodeEvent(transport: Transport, event: NewEvent, number = 0): { pending: PendingEvent; receipt: Promise<Receipt> } {
  const traced = addTraceContext(encodeBytes(event), currentTraceContext(transport.options.traceContext));
  const { id, partition, timestamp } = event;
  const json = toJson({ ...traced, id: id ?? undefined, partition: partition ?? undefined, timestamp: timestamp ?? undefined });
  const { promise, resolve, reject } = Promise.withResolvers<Receipt>();
  const pending: PendingEvent = {
    number,
    json,
    sizeBytes: Buffer.byteLength(json),
    route: routeOf(traced),
    chosenPartition: undefined,
    hasId: id != null,
    hasTimestamp: timestamp != null,
    queuedAtMs: performance.now(),
    mayBeAppended: false,
    isCommitted: false,
    resolve,
    reject,
  };
  return { pending, receipt: promise };
}

/** Sends batches of events to one topic. It retries them without duplicates, and splits those that are too large or partly invalid. */
export class BatchSender {
  /** The largest size of a batch with several events. It shrinks if a request is rejected as too large. */
  batchBytes: number;
  readonly #transport: Transport;
  readonly #topic: string;
  readonly #path: string;
  readonly #options: SenderOptions;

  constructor(transport: Transport, topic: string, options: SenderOptions) {
    this.batchBytes = options.batchBytes;
    this.#transport = transport;
    this.#topic = topic;
    // A batch mixes callers, so its events must not get the trace headers that instrumentation adds to the request.
    this.#path = transport.path(['events'], { topic, trace: options.batchBytes > 0 ? false : undefined });
    this.#options = options;
  }

  /**
   * Sends a batch, and completes the promise of each event. Never rejects.
   *
   * @param startMs the value of `performance.now()` from which the deadline counts
   */
  send(batch: PendingEvent[], startMs: number): Promise<void> {
    return this.#deliver(batch, startMs).catch((error) => batch.forEach((event) => this.#reject(event, error)));
  }

  /** Starts the deadline of a batch at a value of `performance.now()`. */
  startCall(startMs: number): Call {
    return this.#transport.call({ signal: this.#options.signal }, startMs);
  }

  #reject(event: PendingEvent, error: unknown): void {
    if (event.isCommitted) return;
    event.reject(error);
    this.#options.onFailure?.(error);
  }

  /**
   * A request has either a sequence or an id for every event. Invariant: an event gets a generated id only if no attempt may have
   * appended it, and keeps that id.
   */
  async #deliver(batch: PendingEvent[], startMs: number): Promise<void> {
    if (batch.length === 0) return;
    // The parts of a split batch may still exceed the size that their predecessors have found.
    if (batch.length > 1 && sizeOf(batch) > this.batchBytes) return this.#deliverHalves(batch, startMs);
    const call = this.startCall(startMs);
    const failed = batch.some((event) => event.hasId)
      ? await this.#postWithIds(batch, call)
      : await withSequence(this.#topic, (sequence) => this.#postWithRetries(batch, call, sequence));
    const events = [...failed.keys()];
    if (events.length > 1 && [...failed.values()].some(isRequestTooLarge)) {
      this.batchBytes = Math.min(this.batchBytes, Math.ceil(sizeOf(events) / 2));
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
    } else {
      failed.forEach((error, event) => this.#reject(event, copyError(error, { may_be_appended: event.mayBeAppended })));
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
    let failed: Failures = new Map();
    const attempt = async (send: Send) => {
      failed = await this.#post(send, batch, sequence);
      if (!sequence) batch = [...failed.keys()];
      const error = [...failed.values()].find((each) => each.retriable);
      if (!error || (sequence && isSequenceRefused(failed))) return;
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
        if (!error && !repeated) this.#options.onAppended?.(event, partition);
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
