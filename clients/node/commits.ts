import { OttlaError } from './errors.js';
import type { StoredEvent } from './events.js';
import type { Member } from './member.js';
import type { Shutdown } from './shutdown.js';
import type { Send, Transport } from './transport.js';

type Offset = { topic: string; partition: number; offset: number };

type Progress = { partitions: { partition: number; committed: number | null }[] };

const COMMIT_INTERVAL_MS = 5000;

/**
 * Commits what a member has handled: the cursor of its last complete page, and offsets within the current one.
 *
 * Invariant: one commit runs at a time. Unlike a cursor, offsets can lower what is committed, so they must not arrive out of order.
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
  #running: Promise<unknown> | undefined;

  constructor(transport: Transport, member: Member, shutdown: Shutdown) {
    this.#transport = transport;
    this.#member = member;
    this.#shutdown = shutdown;
  }

  addEvent({ topic, partition, offset }: StoredEvent): void {
    this.#offsets.set(partition, { topic, partition, offset: offset + 1 });
  }

  /** Commits a complete page. A retriable error is left to the next commit, so that a partition without a leader stops no other. */
  async commitPage(cursor: string): Promise<void> {
    this.#cursor = cursor;
    this.#offsets.clear();
    await this.#inTurn(() => this.#commitOnce());
  }

  /** Commits everything, with retries. */
  flush(): Promise<void> {
    return this.#inTurn(() => this.#transport.retry((send) => this.#commit(send), { deadline: this.#shutdown.deadline }));
  }

  /** Commits everything within the deadline of the shutdown, and logs a failure. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.flush().catch((error) => this.#logFailure(error));
  }

  #commitInBackground(): void {
    // A permanent error ends the consumer at the end of the page.
    if (!this.#running) this.#inTurn(() => this.#commitOnce()).catch((error) => this.#logFailure(error));
  }

  async #inTurn(commit: () => Promise<void>): Promise<void> {
    while (this.#running) await this.#running;
    const committing = commit().finally(() => (this.#running = undefined));
    this.#running = committing.catch(() => {});
    return committing;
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
    if (this.#offsets.size > 0 && this.#member.hasLapsed) await this.#dropOvertakenOffsets(send);
    const offsets = [...this.#offsets.values()];
    if (offsets.length > 0) await this.#post(send, { offsets });
    for (const sent of offsets) if (this.#offsets.get(sent.partition) === sent) this.#offsets.delete(sent.partition);
  }

  /** After its session has expired, the member may own a partition again in which another member has committed more. */
  async #dropOvertakenOffsets(send: Send): Promise<void> {
    const { partitions } = await send<Progress>({ method: 'GET', path: `/offset?consumer_id=${this.#member.id}`, expects: 'partitions' });
    for (const [partition, { offset }] of this.#offsets) {
      const progress = partitions.find((each) => each.partition === partition);
      if (!progress || (progress.committed ?? 0) >= offset) this.#offsets.delete(partition);
    }
  }

  async #post(send: Send, position: object): Promise<void> {
    try {
      await send({ method: 'POST', path: '/offset', body: { consumer_id: this.#member.id, ...position }, expects: 'committed' });
    } catch (error) {
      if (!(error instanceof OttlaError && error.code === 'not_assigned')) throw error;
      this.#logFailure(error);
    }
  }

  #logFailure(error: unknown): void {
    this.#transport.warn(`Commit failed, events may be handled again: ${(error as Error).message}`);
  }
}
