import { OttlaError, PartlyCommitted, type Problem } from './errors.js';
import { addRawValues, parseEnvelope } from './event-json.js';
import { type Reply, senderFor } from './http.js';
import { fromJson } from './exact-json.js';
import { proxyFor } from './proxy.js';
import { VERSION } from './version.js';

export interface Request {
  method: string;
  /** The encoded path and query. */
  path: string;
  /** An object to encode as JSON, or text to send verbatim. */
  body?: object | string;
  headers?: Record<string, string | undefined>;
  /** Tells Ottla's successful response from that of a gateway: a field that it always has, or a test of its body. */
  expects: string | ((body: unknown) => boolean);
  /** Whether the response is a page, whose events are left to `eventsOf`. */
  isPage?: boolean;
  /** How long the server may wait before it responds. */
  waitMs?: number;
  /** Lowers the time limit of an attempt. */
  timeoutMs?: number;
  /** Whether a running attempt goes on if its call is cancelled, because its response must not be lost. */
  outlivesSignal?: boolean;
}

const MAX_RETRY_AFTER_MS = 60_000;
const MAX_QUOTED_CHARS = 200;

/** The errors that occur only before a connection is established. */
const UNSENT_CODES = new Set(['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'NOT_CONNECTED']);

/** Accepts a response without a body. */
export const NO_CONTENT = (body: unknown) => body === undefined;

/** One URL of a deployment. It classifies responses by the table of docs/internals/retries.md. */
export class Endpoint {
  readonly #url: string;
  readonly #proxy: URL | undefined;
  /** Names the URL and its proxy in errors, without credentials. */
  readonly #label: string;

  constructor(url: string) {
    if (!/^https?:\/\/[^@]+$/.test(url) || !URL.canParse(url)) {
      throw new TypeError('The URL must look like http://HOST:PORT or https://HOST:PORT.');
    }
    this.#url = url;
    this.#proxy = proxyFor(new URL(url));
    this.#label = this.#proxy ? `${url} through the proxy ${this.#proxy.origin}` : url;
  }

  /** @throws OttlaError if there is no complete response before the signal aborts */
  async exchange(request: Request, body: string | undefined, token: string | undefined, signal: AbortSignal): Promise<Reply> {
    const headers = {
      'Content-Type': 'application/json',
      'User-Agent': `ottla-node/${VERSION}`,
      ...(token && { Authorization: `Bearer ${token}` }),
      ...request.headers,
    };
    const send = await senderFor(this.#proxy);
    try {
      return await send(new URL(this.#url + request.path), { method: request.method, headers, body, signal });
    } catch (error) {
      throw this.#networkError(signal.aborted ? signal.reason : error);
    }
  }

  /** Returns the body of Ottla's successful response, or throws the `OttlaError` for any other. */
  parse({ status, headers, text }: Reply, { expects, isPage }: Request): unknown {
    const body = (isPage && parseEnvelope(text)) || parseJson(text);
    const isSuccess = status >= 200 && status < 300 && !headers['content-type']?.startsWith('application/problem+json');
    if (isSuccess && (body !== undefined || status === 204) && (typeof expects === 'string' ? hasField(body, expects) : expects(body))) {
      // The response to a publish lists only positions.
      if (body?.events?.[0]?.uid) addRawValues(body.events, text);
      return body;
    }
    if (!isSuccess && typeof body?.code === 'string' && typeof body.retriable === 'boolean') {
      const problem: Problem = { status, ...body };
      throw body.committed === false ? new PartlyCommitted(problem) : new OttlaError(problem);
    }
    const quote = text.slice(0, MAX_QUOTED_CHARS).replace(/\s+/g, ' ').trim();
    const detail = `The response from ${this.#label} is not Ottla's: ${status} ${quote}`;
    throw new OttlaError({ code: 'bad_response', detail, status, retriable: status !== 413, may_be_appended: status !== 413 });
  }

  #networkError(error: Error): OttlaError {
    let cause: Error & { code?: unknown } = error;
    while (typeof cause.code !== 'string' && cause.cause) cause = cause.cause as Error;
    const { code = '', message } = cause;
    if (/CERT|UNABLE_TO_VERIFY|WRONG_VERSION_NUMBER/.test(String(code)) || /wrong version number/.test(message)) {
      return new OttlaError({ code: 'tls_failed', detail: `TLS with ${this.#label} failed: ${message}`, may_be_appended: false });
    }
    const detail = `No response from ${this.#label}: ${message || code}`;
    return new OttlaError({ code: 'no_response', detail, retriable: true, may_be_appended: !UNSENT_CODES.has(String(code)) });
  }
}

/** Returns the delay that a response asks for, in milliseconds, up to a minute. */
export function retryAfterMs({ headers }: Reply): number {
  const value = headers['retry-after'] ?? '';
  // A date in the format of asctime ends with its year, and would be read as local time.
  const delayMs = /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value.replace(/ \d{4}$/, '$& GMT')) - Date.now();
  return delayMs > 0 ? Math.min(delayMs, MAX_RETRY_AFTER_MS) : 0;
}

function parseJson(text: string) {
  try {
    return fromJson(text);
  } catch {
    return undefined;
  }
}

function hasField(body: unknown, name: string): boolean {
  return typeof body === 'object' && body !== null && name in body;
}
