/**
 * Decides when the loops of one worker end by themselves, as specified in docs/internals/workers.md.
 *
 * A loop is *searching* from `tryBeginSearch` until it gets a job. If the worker stops when idle, a loop whose poll was empty is *parked*
 * while another one is searching.
 */
export class StopConditions {
  #unreservedJobs: number;
  #loops: number;
  #searching = 0;
  /** Resumes each parked loop. */
  readonly #parked: (() => void)[] = [];

  constructor(
    loops: number,
    maxJobs: number,
    readonly stopsWhenIdle: boolean,
  ) {
    this.#loops = loops;
    this.#unreservedJobs = maxJobs;
  }

  /** Reserves one job for a loop. Returns false if none is left, so that the loop must end. */
  tryBeginSearch(): boolean {
    if (this.#unreservedJobs === 0) return false;
    this.#unreservedJobs--;
    this.#searching++;
    return true;
  }

  /** Whether all other loops are parked or have ended, so that an idle queue is final. */
  get shouldCheckIdle(): boolean {
    return this.stopsWhenIdle && this.#loops - this.#parked.length === 1;
  }

  /** Resolves once the calling loop is not parked. */
  async onEmptyPoll(): Promise<void> {
    if (!this.stopsWhenIdle || this.#searching === 1) return;
    this.#searching--;
    await new Promise<void>((resume) => this.#parked.push(resume));
  }

  onJob(): void {
    this.#searching--;
    this.#resumeParked();
  }

  onLoopEnded(): void {
    this.#loops--;
    this.#resumeParked();
  }

  #resumeParked(): void {
    this.#searching += this.#parked.length;
    for (const resume of this.#parked.splice(0)) resume();
  }
}
