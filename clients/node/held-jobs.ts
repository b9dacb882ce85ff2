import type { Lease } from './lease.js';

/** A round is sized for this time, so that it rarely reaches `MAX_HOLD_MS`. */
const ROUND_MS = 10;

/** After this time, a round starts no further job, and its finished jobs wait no longer for their acceptance. */
const MAX_HOLD_MS = 20;

/** Sends one acknowledgement, which accepts some leases and returns others unused. */
export type Settle = (finished: Lease[], unstartedTokens: string[]) => Promise<void>;

/**
 * The jobs that one loop holds apart from its running one: those that it has taken ahead, and those that it has finished. A *round* is the
 * processing of the events of one response. See "Taking ahead" in docs/internals/workers.md.
 */
export class HeldJobs<E extends { lease: string }> {
  /** Accepted with the next take, which saves a request. */
  finished: Lease[] = [];
  /** How many events the next take should ask for; at least 1. */
  wanted = 1;
  readonly #settle: Settle;
  #unstarted: E[] = [];
  #settled: Promise<unknown> | undefined;

  constructor(settle: Settle) {
    this.#settle = settle;
  }

  /**
   * Processes events one after another, as long as they are quick, and gives the rest back.
   *
   * @param maxWanted the upper bound on `wanted`
   * @param process resolves to whether the round may continue
   */
  async runRound(events: E[], maxWanted: number, process: (event: E) => Promise<boolean>): Promise<void> {
    const startMs = performance.now();
    const timer = events.length > 1 ? setTimeout(() => this.#giveUp(), MAX_HOLD_MS) : undefined;
    this.#unstarted = events.toReversed();
    let started = 0;
    try {
      for (let event; (event = this.#unstarted.pop()); ) {
        started++;
        // A handler that never yields keeps the timer from running.
        if (!(await process(event)) || performance.now() - startMs >= MAX_HOLD_MS) break;
      }
    } finally {
      clearTimeout(timer);
      const affordable = Math.floor((started * ROUND_MS) / (performance.now() - startMs));
      this.wanted = Math.max(1, Math.min(affordable, 2 * started, maxWanted));
      await (this.#unstarted.length > 0 ? this.release() : this.#settled);
    }
  }

  /** Acknowledges all held jobs, and waits for the earlier acknowledgements too. */
  async release(): Promise<void> {
    this.#giveUp();
    await this.#settled;
  }

  #giveUp(): void {
    const tokens = this.#unstarted.splice(0).map((event) => event.lease);
    if (tokens.length + this.finished.length === 0) return;
    this.#settled = Promise.all([this.#settled, this.#settle(this.finished.splice(0), tokens)]);
    this.#settled.catch(() => {}); // The loop gets the error after its running handler.
  }
}
