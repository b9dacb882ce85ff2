import { addRawValues } from './raw-values.js';
import type { TraceContext } from './trace.js';

/** @stable */
export interface Options {
  token?: string;
  /** Default: the cluster that had the topic first, or else the default cluster. */
  cluster?: string;
  /** How long a call is retried, in milliseconds. Default: 120,000. Streams, consumers and workers retry indefinitely. */
  retryMs?: number;
  /** Receives warnings about retried requests, failed jobs and lost leases. Default: `console.warn`. */
  warn?: (message: string) => void;
  /** Returns the context of the application's active span, for published events. Default: the context of the event being handled. */
  traceContext?: () => TraceContext | undefined;
}

export interface Problem {
  code: string;
  detail?: string;
  status?: number;
  retriable?: boolean;
  may_be_appended?: boolean;
  field?: string;
  line?: number;
  column?: number;
  pointer?: string;
}

/**
 * An error response from the server, or a client-side error with one of these codes:
 *
 * - `no_response`: the connection failed or the request timed out.
 * - `tls_failed`: the TLS handshake failed.
 * - `bad_response`: the response did not come from the Ottla API, for example an error page of a proxy.
 * - `buffer_full`: the producer's buffer is full.
 *
 * @stable
 */
export class OttlaError extends Error {
  override readonly name = 'OttlaError';
  readonly code: string;
  readonly status: number | undefined;
  readonly retriable: boolean;
  /** After a failed publish, `false` means that no attempt appended the event. */
  readonly mayBeAppended: boolean;
  /** The request field that was rejected. */
  readonly field: string | undefined;
  /** The line of the error in a filter or manifest, starting at 1. */
  readonly line: number | undefined;
  /** The column of the error in a filter, starting at 1. */
  readonly column: number | undefined;
  /** The JSON Pointer to the part of a value that violates its schema. */
  readonly pointer: string | undefined;

  /** @internal */
  constructor(problem: Problem) {
    super(problem.detail ?? problem.code);
    this.code = problem.code;
    this.status = problem.status;
    this.retriable = problem.retriable ?? false;
    this.mayBeAppended = problem.may_be_appended !== false;
    this.field = problem.field;
    this.line = problem.line;
    this.column = problem.column;
    this.pointer = problem.pointer;
  }
}

/** The error of a publish that only some partitions have committed. The response has the result of each event. */
export class PartlyCommitted extends OttlaError {
  readonly response: unknown;

  constructor(problem: Problem) {
    super(problem);
    this.response = problem;
  }
}

/** Returns a copy of an error with some fields changed. */
export function copyError(error: OttlaError, changes: Partial<Problem>): OttlaError {
  return new OttlaError({ ...error, detail: error.message, may_be_appended: error.mayBeAppended, ...changes });
}

const REQUEST_TIMEOUT_MS = 30_000;
const FAILURES_PER_WARNING = 30;

/** Sends requests to one of several equivalent nodes, and switches to the next after a retriable error. */
export class Transport {
  readonly options: Readonly<Options>;
  readonly retryMs: number;
  readonly #urls: string[];

  constructor(urls: string, options: Options) {
    this.#urls = urls.split(',').map((url) => url.trim().replace(/\/$/, ''));
    if (!this.#urls.every((url) => /^https?:\/\/[^@]+$/.test(url) && URL.canParse(url))) {
      throw new TypeError('The URL must look like http://HOST:PORT or https://HOST:PORT.');
    }
    if (/[^!-~]/.test(options.token ?? '')) throw new TypeError('The token must contain only visible ASCII characters.');
    this.options = options;
    this.retryMs = options.retryMs ?? 120_000;
  }

  /** Returns an encoded path, whose query has the cluster and the parameters that are neither null nor undefined. */
  path(segments: string[], parameters: object = {}): string {
    // URL normalization would turn these into a request for another resource.
    const invalid = segments.findIndex((segment) => typeof segment !== 'string' || /^\.{0,2}$/.test(segment));
    if (invalid >= 0) throw new TypeError(`Invalid name: ${JSON.stringify(segments[invalid])}`);
    const present = Object.entries({ ...parameters, cluster: this.options.cluster || undefined }).filter(([, value]) => value != null);
    const query = present.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&');
    return `/${segments.map(encodeURIComponent).join('/')}${query && `?${query}`}`;
  }

  /** Sends a GET request, with retries. */
  get<T>(segments: string[], parameters?: object): Promise<T> {
    return this.retry(() => this.request<T>('GET', this.path(segments, parameters)));
  }

  /** Sends a request that is safe to repeat, with retries. */
  sendIdempotent<T>(method: string, segments: string[], body: object): Promise<T> {
    return this.retry(() => this.request<T>(method, this.path(segments), body));
  }

  /** Repeats `send` after retriable errors, for up to `retryMs`. The final error's `mayBeAppended` covers all attempts. */
  async retry<T>(send: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const deadlineMs = performance.now() + this.retryMs;
    let mayBeAppended = false;
    for (let failures = 0; ; failures++) {
      try {
        return await send();
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof OttlaError)) throw error;
        mayBeAppended ||= error.mayBeAppended;
        if (!error.retriable || performance.now() >= deadlineMs) throw copyError(error, { may_be_appended: mayBeAppended });
        await this.backOff(error, failures);
      }
    }
  }

  /** See `Ottla.request`. */
  async request<T = unknown>(method: string, path: string, body?: object | string, signal?: AbortSignal, moreHeaders = {}): Promise<T> {
    const [url] = this.#urls;
    const { token } = this.options;
    const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }), ...moreHeaders };
    const json = typeof body === 'object' ? JSON.stringify(body) : body;
    const timeout = timeoutSignal(REQUEST_TIMEOUT_MS, signal);
    try {
      const response = await fetch(url + path, { method, headers, body: json, redirect: 'manual', signal: timeout.signal });
      return parseResponse(response, await response.text()) as T;
    } catch (thrown) {
      const error = thrown instanceof OttlaError ? thrown : networkError(url, thrown as Error);
      if (error.retriable && this.#urls[0] === url) this.#urls.push(this.#urls.shift()!);
      throw error;
    } finally {
      timeout.end();
    }
  }

  /** Sends a best-effort request whose failure cannot lose events. Logs and returns the error instead of throwing it. */
  async tryRequest(method: string, path: string, body?: object): Promise<OttlaError | undefined> {
    try {
      await this.request(method, path, body);
      return undefined;
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      this.warn(`${method} ${path} failed: ${error.message}`);
      return error;
    }
  }

  /** Waits with exponential backoff, up to 2 s. Jitter prevents clients from retrying simultaneously. */
  backOff(error: OttlaError, failures: number): Promise<void> {
    if (failures % FAILURES_PER_WARNING === 0) this.warn(`Retrying: ${error.message}`);
    const delayMs = Math.min(50 * 2 ** failures, 1000) * (1 + Math.random());
    return new Promise((resolve) => setTimeout(resolve, delayMs));
  }

  warn(message: string): void {
    (this.options.warn ?? console.warn)(`ottla: ${message}`);
  }
}

function parseResponse({ ok, status, headers }: Response, text: string): unknown {
  const type = headers.get('Content-Type') ?? '';
  if (status === 204) return undefined;
  if (ok && type.startsWith('application/json')) {
    const body = JSON.parse(text);
    // The response to a publish lists only positions.
    if (body?.events?.[0]?.uid) addRawValues(body.events, text);
    return body;
  }
  if (type.startsWith('application/problem+json')) {
    const problem = JSON.parse(text);
    throw problem.committed === false ? new PartlyCommitted(problem) : new OttlaError(problem);
  }
  const detail = `Unexpected non-JSON response: ${status} ${text.slice(0, 200)}`;
  throw new OttlaError({ code: 'bad_response', detail, status, retriable: [429, 502, 503, 504].includes(status) });
}

function networkError(url: string, error: Error): OttlaError {
  const { code = '', message } = (error.cause ?? error) as Error & { code?: string };
  if (/CERT|UNABLE_TO_VERIFY|WRONG_VERSION_NUMBER/.test(code)) {
    return new OttlaError({ code: 'tls_failed', detail: `TLS with ${url} failed: ${message}`, may_be_appended: false });
  }
  return new OttlaError({ code: 'no_response', detail: `No response from ${url}: ${message || code}`, retriable: true });
}

/** Returns a signal that aborts after `ms` milliseconds, when `parent` aborts, or when `end` is called. */
export function timeoutSignal(ms: number, parent?: AbortSignal): { signal: AbortSignal; end(): void } {
  const controller = new AbortController();
  const timer = setTimeout(end, parent?.aborted ? 0 : ms);
  parent?.addEventListener('abort', end);
  function end() {
    clearTimeout(timer);
    parent?.removeEventListener('abort', end);
    controller.abort();
  }
  return { signal: controller.signal, end };
}
