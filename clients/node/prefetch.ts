import { type Cancel, onAbort } from './deadline.js';
import type { Call, Send, Transport } from './transport.js';

/**
 * A request that is sent before its response is needed. Only its first attempt runs ahead: retries and errors wait for `take`. It must
 * end with `take` or `discard`.
 */
export class Prefetch<R> {
  readonly #cancel = new AbortController();
  readonly #taken = Promise.withResolvers<void>();
  readonly #removeListener: Cancel;
  readonly #response: Promise<R>;

  constructor(transport: Transport, { deadline, signal }: Call, attempt: (send: Send, isRetry: boolean) => Promise<R>) {
    this.#removeListener = onAbort(signal, () => this.#cancel.abort(signal!.reason));
    if (signal?.aborted) this.#cancel.abort(signal.reason);
    let attempts = 0;
    const attemptInTurn = (send: Send) => (attempts++ === 0 ? attempt(send, false) : this.#taken.promise.then(() => attempt(send, true)));
    this.#response = transport.retry(attemptInTurn, { deadline, signal: this.#cancel.signal });
    this.#response.catch(() => {});
  }

  /** Resolves to the response, with retries until the call ends. */
  take(): Promise<R> {
    this.#taken.resolve();
    return this.#response.finally(this.#removeListener);
  }

  /** Aborts the request, or drops its response. */
  discard(): void {
    this.#removeListener();
    this.#cancel.abort();
  }
}
