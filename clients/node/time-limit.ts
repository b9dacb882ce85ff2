/** The time limit of one attempt. As on the server, it counts from when the attempt first had a limit. */
export class TimeLimit {
  readonly #expiry = Promise.withResolvers<'exceeded'>();
  readonly exceeded = this.#expiry.promise;
  #startedAtMs: number | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** Sets, changes or removes the limit. */
  set(limitMs: number | undefined): void {
    clearTimeout(this.#timer);
    if (!limitMs) return;
    this.#startedAtMs ??= performance.now();
    this.#timer = setTimeout(this.#expiry.resolve, Math.max(0, this.#startedAtMs + limitMs - performance.now()), 'exceeded');
  }
}
