import { BatchSender, encodeEvent, type PendingEvent } from './batch-sender.js';
import { type Cancel, schedule } from './deadline.js';
import { OttlaError } from './errors.js';
import type { NewEvent, Receipt } from './events.js';
import { type Lane, Lanes } from './lanes.js';
import { type Call, signalOf, type Transport } from './transport.js';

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

const PARTITION_COUNT_MAX_AGE_MS = 60_000;

/** Publishes events in batches, in `send` order within each partition. With a backlog, up to five requests are in flight. @stable */
export class Producer {
  readonly #transport: Transport;
  readonly #topic: string;
  readonly #sender: BatchSender;
  readonly #limits: { lingerMs: number; bufferBytes: number };
  readonly #signal: AbortSignal | undefined;
  /** The kinds of failures that have been logged. */
  readonly #loggedCodes = new Set<string>();
  readonly #lanes = new Lanes<PendingEvent>();
  /** The pending flushes, oldest first. Each waits for the events below its number. */
  readonly #flushes: { number: number; resolve(): void }[] = [];
  readonly #spaceWaiters: (() => void)[] = [];
  #sentCount = 0;
  #bufferedBytes = 0;
  #cancelLinger: Cancel | undefined;
  #partitionCount = 1;
  #partitionCountExpiresAtMs = -Infinity;

  /** Use `Ottla.producer` to create a producer. @internal */
  constructor(transport: Transport, topic: string, options: ProducerOptions) {
    const { lingerMs = 5, batchBytes = 256 << 10, bufferBytes = 8 << 20 } = options;
    this.#transport = transport;
    this.#topic = topic;
    this.#limits = { lingerMs, bufferBytes };
    for (const [name, limit] of Object.entries({ lingerMs, batchBytes, bufferBytes })) {
      if (!Number.isFinite(limit) || limit < 0) throw new RangeError(`${name} must be a finite number of at least 0, not ${limit}.`);
    }
    this.#signal = signalOf(options);
    this.#sender = new BatchSender(transport, topic, {
      batchBytes,
      signal: this.#signal,
      onAppended: (event, partition) => {
        if (this.#lanes.isMisrouted(event, partition)) this.#partitionCountExpiresAtMs = -Infinity;
      },
      onFailure: (error) => this.#logIfNew(error),
    });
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
    const { pending, receipt } = encodeEvent(this.#transport, event, this.#sentCount++);
    const couldLinger = this.#mayLinger();
    this.#bufferedBytes += pending.sizeBytes;
    const isFirst = this.#lanes.add(pending);
    // With a backlog, every lane that may send has done so, and the end of its request starts the next.
    if (isFirst || (couldLinger && !this.#mayLinger())) this.#sendDueBatches();
    return receipt;
  }

  /** Resolves once the buffer is not full. */
  async ready(): Promise<void> {
    while (this.#isFull()) await new Promise<void>((resolve) => this.#spaceWaiters.push(resolve));
  }

  #isFull(): boolean {
    return this.#bufferedBytes > 0 && this.#bufferedBytes >= this.#limits.bufferBytes;
  }

  #mayLinger(): boolean {
    return this.#lanes.waitingBytes < this.#sender.batchBytes && !this.#isFull();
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
      this.#lanes.beginBatch(lane, this.#sender.batchBytes);
      void this.#sendBatch(lane);
    }
  }

  async #sendBatch(lane: Lane<PendingEvent>): Promise<void> {
    const batch = lane.inFlight;
    const dueAtMs = Math.min(performance.now(), batch.at(-1)!.queuedAtMs + this.#limits.lingerMs);
    await this.#sender.send(batch, dueAtMs);
    for (const event of batch) this.#bufferedBytes -= event.sizeBytes;
    for (const resolve of this.#spaceWaiters.splice(0)) resolve();
    if (this.#lanes.hasBacklog && !this.#hasPartitionCount()) await this.#fetchPartitionCount(this.#sender.startCall(dueAtMs));
    lane.inFlight = [];
    this.#sendDueBatches();
  }

  #logIfNew(error: unknown): void {
    const code = error instanceof OttlaError ? error.code : String((error as Error)?.name);
    if (this.#loggedCodes.has(code)) return;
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
}
