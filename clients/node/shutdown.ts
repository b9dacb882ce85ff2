import { type Cancel, Deadline, onAbort } from './deadline.js';
import { OttlaError } from './errors.js';

const FINAL_REQUESTS_MS = 8000;

/**
 * The stop of a worker or consumer. Its deadline starts once it is stopped and no handler runs. As a `Call`, it ends at the stop. The
 * requests that must follow a stop use only its deadline.
 */
export class Shutdown {
  readonly #stop = new AbortController();
  /** Aborts at the stop. No handler starts afterwards. */
  readonly signal = this.#stop.signal;
  /** The deadline of all requests. */
  readonly deadline = new Deadline();
  readonly #removeListener: Cancel;
  #runningHandlers = 0;

  constructor(signal?: AbortSignal) {
    this.#removeListener = onAbort(signal, () => this.stop());
    if (signal?.aborted) this.stop();
  }

  get isStopped(): boolean {
    return this.signal.aborted;
  }

  /** Must be called in the end, because it also removes the listener from the application's signal. */
  stop(): void {
    this.#removeListener();
    this.#stop.abort();
    this.#startDeadlineIfIdle();
  }

  /** Runs application code, which delays the deadline until it has ended. */
  async duringHandler<R>(run: () => Promise<R>): Promise<R> {
    this.#runningHandlers++;
    try {
      return await run();
    } finally {
      this.#runningHandlers--;
      this.#startDeadlineIfIdle();
    }
  }

  /** Resolves to the result of a call, or to undefined if the stop or its deadline has ended the retries. */
  async unlessStopped<R>(call: Promise<R>): Promise<R | undefined> {
    try {
      return await call;
    } catch (error) {
      if (this.isStopped && (error === this.signal.reason || (error instanceof OttlaError && error.retriable))) return undefined;
      throw error;
    }
  }

  #startDeadlineIfIdle(): void {
    if (this.isStopped && this.#runningHandlers === 0 && this.deadline.durationMs === Infinity) this.deadline.start(FINAL_REQUESTS_MS);
  }
}
