import { OttlaError } from './errors.js';
import type { StoredEvent } from './events.js';
import type { Member } from './member.js';
import type { Shutdown } from './shutdown.js';
import type { Send, Transport } from './transport.js';

type Offset = { topic: string; partition: number; offset: number };

/** How much handled work may stay uncommitted, unless commits fail. */
const COMMIT_INTERVAL_MS = 1000;

/**
 * Commits what a member has handled: the cursor of its last complete page, and offsets within the current one. Commits run in
 * the background, one at a time, and each covers all that was handled before it started.
 *
 * Invariant: offsets are sent with the cursor of the page that delivered their events. Such a commit never lowers an offset, and fails if
 * a partition was reassigned or its topic recreated, so commits may arrive late and in any order.
 */
export class Commits {
  /** The error of a background commit that retries cannot fix. It has stopped the consumer. */
  failure: unknown;
  readonly #transport: Transport;
  readonly #member: Member<unknown>;
  readonly #shutdown: Shutdown;
  readonly #timer = setInterval(() => this.attempt(), COMMIT_INTERVAL_MS);
  /** The cursor that is still to be committed. Cursors are cumulative, so a later one replaces it. */
  #cursor: string | undefined;
  /** The offsets that are still to be committed, by partition. */
  readonly #offsets = new Map<number, Offset>();
  /** The cursor of the page to which the offsets belong. */
  #offsetsCursor: string | undefined;
  /** Resolves when all commits that were requested have ended. */
  #idle = Promise.resolve();
  /** The attempt that has not started yet. Further calls of `attempt` share it. */
  #nextAttempt: Promise<void> | undefined;
  /** When the running attempt started, or Infinity. */
  #startedAtMs = Infinity;
  /** The last warning since a commit has succeeded. */
  #warning: string | undefined;

  constructor(transport: Transport, member: Member<unknown>, shutdown: Shutdown) {
    this.#transport = transport;
    this.#member = member;
    this.#shutdown = shutdown;
  }

  /** Records a handled event. The previous page must have ended with `addPage` or `flush`. */
  addEvent({ topic, partition, offset }: StoredEvent, pageCursor: string): void {
    this.#offsetsCursor = pageCursor;
    this.#offsets.set(partition, { topic, partition, offset: offset + 1 });
  }

  /** Records a complete page, and commits it. Waits only if the running commit is overdue, so that a crash repeats little. */
  async addPage(cursor: string): Promise<void> {
    this.#cursor = cursor;
    this.#offsets.clear();
    const attempt = this.attempt();
    if (performance.now() - this.#startedAtMs > COMMIT_INTERVAL_MS) await attempt;
  }

  /**
   * Tries once to commit everything, and never rejects. A retriable error is left to the next commit, so that a partition without a leader
   * stops no other.
   */
  attempt(): Promise<void> {
    return (this.#nextAttempt ??= this.#inTurn(() => this.#runAttempt()));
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

  #inTurn(commit: () => Promise<void>): Promise<void> {
    const result = this.#idle.then(commit);
    this.#idle = result.catch(() => {});
    return result;
  }

  async #runAttempt(): Promise<void> {
    this.#nextAttempt = undefined;
    this.#startedAtMs = performance.now();
    try {
      await this.#commit((request) => this.#transport.sendOnce(request, { deadline: this.#shutdown.deadline }));
    } catch (error) {
      if (error instanceof OttlaError && error.retriable) return this.#logFailure(error);
      this.failure ??= error;
      this.#shutdown.stop();
    } finally {
      this.#startedAtMs = Infinity;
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
      this.#warning = undefined;
    } catch (error) {
      if (!(error instanceof OttlaError && ['not_assigned', 'consumer_not_found'].includes(error.code))) throw error;
      this.#member.dropPages();
      this.#logFailure(error);
    }
  }

  #logFailure(error: unknown): void {
    const warning = `Commit failed, events may be handled again: ${(error as Error).message}`;
    if (warning !== this.#warning) this.#transport.warn(warning);
    this.#warning = warning;
  }
}
