/** The time limit of one attempt. As on the server, it counts from when the attempt first had a limit. */
export class TimeLimit {
  #expire = () => {};
  readonly exceeded = new Promise<'exceeded'>((resolve) => (this.#expire = () => resolve('exceeded')));
  #startedAtMs: number | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** Sets, changes or removes the limit. */
  set(limitMs: number | undefined): void {
    clearTimeout(this.#timer);
    if (!limitMs) return;
    this.#startedAtMs ??= performance.now();
    this.#timer = setTimeout(this.#expire, Math.max(0, this.#startedAtMs + limitMs - performance.now()));
  }
}
