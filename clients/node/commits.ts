import { OttlaError } from './errors.js';
import type { StoredEvent } from './events.js';
import type { Member } from './member.js';
import type { Shutdown } from './shutdown.js';
import type { Send, Transport } from './transport.js';

type Offset = { topic: string; partition: number; offset: number };

const COMMIT_INTERVAL_MS = 5000;

/**
 * Commits what a member has handled: the cursor of its last complete page, and offsets within the current one.
 *
 * Invariant: offsets are sent with the cursor of the page that delivered their events. Such a commit never lowers an offset, and fails if
 * a partition was reassigned or its topic recreated, so commits may arrive late and in any order.
 */
export class Commits {
  readonly #transport: Transport;
  readonly #member: Member;
  readonly #shutdown: Shutdown;
  readonly #timer = setInterval(() => this.#commitInBackground(), COMMIT_INTERVAL_MS);
  /** The cursor that is still to be committed. Cursors are cumulative, so a later one replaces it. */
  #cursor: string | undefined;
  /** The offsets that are still to be committed, by partition. */
  readonly #offsets = new Map<number, Offset>();
  /** The cursor of the page to which the offsets belong. */
  #offsetsCursor: string | undefined;

  constructor(transport: Transport, member: Member, shutdown: Shutdown) {
    this.#transport = transport;
    this.#member = member;
    this.#shutdown = shutdown;
  }

  /** Records a handled event. The previous page must have ended with `commitPage` or `flush`. */
  addEvent({ topic, partition, offset }: StoredEvent, pageCursor: string): void {
    this.#offsetsCursor = pageCursor;
    this.#offsets.set(partition, { topic, partition, offset: offset + 1 });
  }

  /** Commits a complete page. A retriable error is left to the next commit, so that a partition without a leader stops no other. */
  async commitPage(cursor: string): Promise<void> {
    this.#cursor = cursor;
    this.#offsets.clear();
    await this.#commitOnce();
  }

  /** Commits everything, with retries. */
  flush(): Promise<void> {
    return this.#transport.retry((send) => this.#commit(send), { deadline: this.#shutdown.deadline });
  }

  /** Commits everything within the deadline of the shutdown, and logs a failure. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.flush().catch((error) => this.#logFailure(error));
  }

  #commitInBackground(): void {
    // A permanent error ends the consumer at the end of the page.
    this.#commitOnce().catch((error) => this.#logFailure(error));
  }

  async #commitOnce(): Promise<void> {
    try {
      await this.#commit((request) => this.#transport.sendOnce(request, { deadline: this.#shutdown.deadline }));
    } catch (error) {
      if (!(error instanceof OttlaError && error.retriable)) throw error;
      this.#logFailure(error);
    }
  }

  async #commit(send: Send): Promise<void> {
    const cursor = this.#cursor;
    if (cursor) await this.#post(send, { cursor });
    if (this.#cursor === cursor) this.#cursor = undefined;
    const offsets = [...this.#offsets.values()];
    if (offsets.length > 0) await this.#post(send, { cursor: this.#offsetsCursor, offsets });
    for (const sent of offsets) if (this.#offsets.get(sent.partition) === sent) this.#offsets.delete(sent.partition);
  }

  async #post(send: Send, position: object): Promise<void> {
    try {
      await send({ method: 'POST', path: '/offset', body: { consumer_id: this.#member.id, ...position }, expects: 'committed' });
    } catch (error) {
      if (!(error instanceof OttlaError && ['not_assigned', 'consumer_not_found'].includes(error.code))) throw error;
      this.#logFailure(error);
    }
  }

  #logFailure(error: unknown): void {
    this.#transport.warn(`Commit failed, events may be handled again: ${(error as Error).message}`);
  }
}
