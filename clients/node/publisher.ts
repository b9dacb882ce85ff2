import { BatchSender, encodeEvent, type PendingEvent } from './batch-sender.js';
import { nextTurn } from './deadline.js';
import type { NewEvent, Receipt } from './events.js';
import type { Transport } from './transport.js';

type Batch = { events: PendingEvent[]; sizeBytes: number };

/** A larger request would save little more, and a gateway might reject it. */
const MAX_SHARED_BYTES = 64 << 10;

/**
 * Sends the events of `Ottla.publish`. While one is in flight, the calls in one turn of the event loop share requests. No call waits for
 * the response to an earlier request.
 */
export class Publisher {
  readonly #transport: Transport;
  /**
   * The batches that are sent at the end of this turn. Events with an id have their own, because the others would get generated ids. So do
   * delayed events, because the others would wait with them at `too_many_delayed`.
   */
  readonly #openBatches = new Map<string, Batch>();
  #incompleteCalls = 0;
  readonly #onComplete = () => void this.#incompleteCalls--;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** See `Ottla.publish`. */
  publish(topic: string, event: NewEvent, signal: AbortSignal | undefined): Promise<Receipt> {
    const { pending, receipt } = encodeEvent(this.#transport, event);
    // A signal cancels a whole request, and the trace context that instrumentation adds to a request belongs to one caller.
    const mayShare = this.#incompleteCalls > 0 && !signal && this.#transport.isInstrumented === false;
    this.#incompleteCalls++;
    receipt.then(this.#onComplete, this.#onComplete);
    if (mayShare) this.#addToBatch(topic, pending, Boolean(event.delay_ms || event.due_at));
    else void this.#send(topic, [pending], signal);
    return receipt;
  }

  #addToBatch(topic: string, event: PendingEvent, isDelayed: boolean): void {
    const key = `${event.hasId} ${isDelayed} ${topic}`;
    let batch = this.#openBatches.get(key);
    if (!batch || batch.sizeBytes + event.sizeBytes > MAX_SHARED_BYTES) {
      batch = { events: [], sizeBytes: 0 };
      this.#openBatches.set(key, batch);
      const { events } = batch;
      void nextTurn().then(() => {
        this.#openBatches.delete(key);
        return this.#send(topic, events);
      });
    }
    batch.events.push(event);
    batch.sizeBytes += event.sizeBytes;
  }

  async #send(topic: string, events: PendingEvent[], signal?: AbortSignal): Promise<void> {
    try {
      const sender = new BatchSender(this.#transport, topic, { batchBytes: events.length > 1 ? MAX_SHARED_BYTES : 0, signal });
      await sender.send(events, events[0].queuedAtMs);
    } catch (invalidTopic) {
      for (const event of events) event.reject(invalidTopic);
    }
  }
}
