import { Deadline } from './deadline.js';
import { Endpoint, type Request, retryAfterMs } from './endpoint.js';
import { copyError, OttlaError } from './errors.js';
import { checkEncodable, toJson } from './json.js';
import { Tokens, type TokenSupplier } from './tokens.js';
import type { TraceContext } from './trace.js';

/** @stable */
export interface Options {
  /** A token, or a function that supplies one. With a function, the client survives the expiry of a token. */
  token?: string | TokenSupplier;
  /** Default: the cluster that had the topic first, or else the default cluster. */
  cluster?: string;
  /**
   * The deadline of a call, including its retries, in milliseconds. Default: 120,000. Streams, consumers and workers have none. The
   * default starts again for a transaction after `too_many_producers`, unless an attempt may have committed it.
   */
  timeoutMs?: number;
  /** Receives warnings about retried requests, failed sends and jobs, and lost leases. Default: `console.warn`. */
  warn?: (message: string) => void;
  /** Returns the context of the application's active span, for published events. Default: the context of the event being handled. */
  traceContext?: () => TraceContext | undefined;
}

/** @stable */
export interface CallOptions {
  /** Cancels the call, which rejects with the signal's reason. A request that was already sent may still take effect. */
  signal?: AbortSignal;
}

/** The deadline and the cancellation that all requests and waits of a call share. `waitsAtLimits` lets the deadline start again. */
export type Call = { deadline: Deadline; signal?: AbortSignal; waitsAtLimits?: boolean };

/** Sends a request once. */
export type Send = <T>(request: Request) => Promise<T>;

/** The last attempt of a call at one endpoint. `cause` is that of its failure. */
type Visit = { retryAtMs: number; cause?: string };

const MAX_ATTEMPT_MS = 30_000;

/** Sends requests to one of several equivalent nodes, and switches to the next after a retriable error. See docs/internals/retries.md. */
export class Transport {
  readonly options: Readonly<Options>;
  readonly timeoutMs: number;
  /** Whether instrumentation has added a trace context to any request. Undefined until the first response, and in other runtimes. */
  isInstrumented: boolean | undefined;
  /** The first is in use. */
  readonly #endpoints: Endpoint[];
  readonly #tokens: Tokens;

  constructor(urls: string, options: Options) {
    this.#endpoints = urls.split(',').map((url) => new Endpoint(url.trim().replace(/\/$/, '')));
    this.#tokens = new Tokens(options.token);
    this.options = options;
    this.timeoutMs = options.timeoutMs ?? 120_000;
    if (typeof this.timeoutMs !== 'number' || !(this.timeoutMs > 0)) {
      throw new RangeError(`timeoutMs must be a positive number, not ${this.timeoutMs}.`);
    }
  }

  /** Returns an encoded path, whose query has the cluster and the parameters that are neither null nor undefined. */
  path(segments: string[], parameters: object = {}): string {
    // URL normalization would turn these into a request for another resource.
    const invalid = segments.findIndex((segment) => typeof segment !== 'string' || /^\.{0,2}$/.test(segment));
    if (invalid >= 0) throw new TypeError(`Invalid name: ${JSON.stringify(segments[invalid])}`);
    const present = Object.entries({ ...parameters, cluster: this.options.cluster || undefined }).filter(([, value]) => value != null);
    for (const [name, value] of present) checkEncodable(name, value);
    const query = present.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&');
    return `/${segments.map(encodeURIComponent).join('/')}${query && `?${query}`}`;
  }

  /** Starts a call whose `timeoutMs` counts from `fromMs`, a value of `performance.now()`. */
  call(options: CallOptions = {}, fromMs?: number): Call {
    const waitsAtLimits = this.options.timeoutMs == null;
    return { deadline: new Deadline().start(this.timeoutMs, fromMs), signal: signalOf(options), waitsAtLimits };
  }

  /** Sends a request that is safe to repeat, with retries. */
  send<T>(request: Request, call: Call): Promise<T> {
    return this.retry((send) => send<T>(request), call);
  }

  /** Sends a request without retries. */
  sendOnce<T>(request: Request, call: Call): Promise<T> {
    return this.#send<T>(this.#endpoints[0], request, call, { retryAtMs: 0 });
  }

  /**
   * Repeats `attempt` after retriable errors, until the deadline. The final error's `mayBeAppended` covers all attempts. This is the only
   * retry loop of the library. With `waitsAtLimits`, the deadline starts again after `too_many_producers`, unless an attempt may
   * have taken effect.
   */
  async retry<T>(attempt: (send: Send) => Promise<T>, call: Call): Promise<T> {
    const { deadline, signal } = call;
    const visits = new Map<Endpoint, Visit>();
    let lastError: OttlaError | undefined;
    let mayBeAppended = false;
    for (let failures = 0; ; failures++) {
      const [endpoint] = this.#endpoints;
      const visit = visits.get(endpoint) ?? { retryAtMs: 0 };
      visits.set(endpoint, visit);
      try {
        return await attempt((request) => this.#send(endpoint, request, call, visit));
      } catch (error) {
        if (!(error instanceof OttlaError)) throw error;
        mayBeAppended ||= error.mayBeAppended;
        // An earlier error says more than an attempt that the deadline has cut short.
        if (!lastError || error.code !== 'no_response' || deadline.remainingMs > 0) lastError = error;
      }
      const waitsAtLimit = call.waitsAtLimits && !mayBeAppended && lastError.code === 'too_many_producers';
      if (lastError.retriable && (waitsAtLimit || deadline.remainingMs > 0)) {
        this.#logIfNew(lastError, visit);
        const retryAtMs = visits.get(this.#endpoints[0])?.retryAtMs ?? 0;
        const delayMs = Math.max(backoffMs(failures), retryAtMs - performance.now());
        await sleep(delayMs, waitsAtLimit ? { deadline: new Deadline(), signal } : call);
        if (waitsAtLimit) deadline.start(deadline.durationMs);
      }
      signal?.throwIfAborted();
      if (!lastError.retriable || deadline.remainingMs <= 0) throw copyError(lastError, { may_be_appended: mayBeAppended });
    }
  }

  warn(message: string): void {
    (this.options.warn ?? console.warn)(`ottla: ${message}`);
  }

  #logIfNew(error: OttlaError, visit: Visit): void {
    const cause = `${error.code} ${error.status}`;
    if (cause !== visit.cause) this.warn(`Retrying: ${error.message}`);
    visit.cause = cause;
  }

  /** Makes one attempt, within its share of the deadline. */
  async #send<T>(endpoint: Endpoint, request: Request, { deadline, signal }: Call, visit: Visit): Promise<T> {
    signal?.throwIfAborted();
    if (deadline.remainingMs <= 0) {
      const detail = 'The time ran out before the request could be sent.';
      throw new OttlaError({ code: 'no_response', detail, retriable: true, may_be_appended: false });
    }
    const { waitMs = 0, timeoutMs = MAX_ATTEMPT_MS, outlivesSignal } = request;
    const limitMs = () => waitMs + Math.min(timeoutMs, MAX_ATTEMPT_MS, deadline.durationMs / this.#endpoints.length);
    const attempt = new AbortController();
    const endTimer = deadline.schedule(limitMs, outlivesSignal ? undefined : signal, () => attempt.abort(new Error('timed out')));
    try {
      return (await this.#sendWithToken(endpoint, request, attempt.signal, visit)) as T;
    } catch (error) {
      if (!outlivesSignal) signal?.throwIfAborted();
      if (error instanceof OttlaError && error.retriable && this.#endpoints[0] === endpoint) this.#endpoints.push(this.#endpoints.shift()!);
      throw error;
    } finally {
      endTimer();
    }
  }

  /** Repeats the request once if Ottla rejects a token that can be renewed. That is always safe, because the request had no effect. */
  async #sendWithToken(endpoint: Endpoint, request: Request, signal: AbortSignal, visit: Visit, isRenewed = false): Promise<unknown> {
    const body = typeof request.body === 'object' ? toJson(request.body) : request.body;
    const token = await this.#tokens.get(signal);
    const reply = await endpoint.exchange(request, body, token.text, signal);
    if (!request.headers?.traceparent) this.isInstrumented ||= reply.wasTraced;
    visit.retryAtMs = performance.now() + retryAfterMs(reply);
    try {
      return endpoint.parse(reply, request);
    } catch (error) {
      if (reply.status === 401 && this.#tokens.isRenewable && !isRenewed) this.#tokens.discard(token); // A gateway may check the token too.
      const isRejected = error instanceof OttlaError && reply.status === 401 && error.code !== 'bad_response';
      if (!isRejected || !this.#tokens.isRenewable) throw error;
      if (isRenewed) throw copyError(error, { detail: `The new token was rejected too: ${error.message}`, retriable: true });
      return this.#sendWithToken(endpoint, request, signal, visit, true);
    }
  }
}

/** @throws TypeError if a signal was passed in place of the options, where it would have no effect */
export function signalOf(options: CallOptions): AbortSignal | undefined {
  if (options instanceof AbortSignal) throw new TypeError('Pass the signal in the options, as { signal }.');
  return options.signal;
}

/** Grows exponentially, up to 2 s. Jitter prevents clients from retrying simultaneously. */
export function backoffMs(failures: number): number {
  return Math.min(50 * 2 ** failures, 1000) * (1 + Math.random());
}

/** Waits, but not past the end of the call. */
export function sleep(delayMs: number, { deadline, signal }: Call): Promise<void> {
  return new Promise((resolve) => deadline.schedule(() => delayMs, signal, resolve));
}
