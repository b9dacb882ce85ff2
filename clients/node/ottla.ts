// A dependency-free client for the Ottla HTTP API, for Node 20 and later. See docs/clients.md.

/** An event to publish. The field names match the HTTP API. */
export interface NewEvent {
  /** The deduplication id, 1 to 256 bytes. A partition drops duplicates within its deduplication window. Default: a random UUID. */
  id?: string;
  /** Events with the same key go to the same partition, which preserves their order. */
  key?: string | null;
  key_base64?: string;
  /** Any value that `JSON.stringify` accepts. An event without a value is a tombstone. */
  value?: unknown;
  value_base64?: string;
  headers?: Record<string, string>;
  header_list?: { name: string; value?: string | null; value_base64?: string }[];
  partition?: number;
  /** Milliseconds since the Unix epoch. Default: the time of the request. */
  timestamp?: number;
  /** The delay before queues deliver the event, in milliseconds, up to 30 days. Consumers and streams receive it immediately. */
  delay_ms?: number;
  /** The time before which queues do not deliver the event, in milliseconds since the Unix epoch. An alternative to `delay_ms`. */
  due_at_ms?: number;
}

/** An event read from a topic. A non-JSON value is in `value_base64`. The type of `value` is not checked at run time. */
export interface StoredEvent<T = unknown> extends NewEvent {
  /** An opaque identifier that every event has. It is the same on every read and after a restore, so it can be an idempotency key. */
  uid: string;
  topic: string;
  partition: number;
  offset: number;
  timestamp: number;
  value: T;
}

/** The position of a published event. `repeated` is true if it was a duplicate of an event that an earlier request appended. */
export type Receipt = { partition: number; offset: number; repeated: boolean };

export interface Options {
  token?: string;
  /** Needed only if several clusters have a topic of the same name. */
  cluster?: string;
  /** How long a publish is retried, in milliseconds. Default: 120,000. Reads are retried indefinitely. */
  retryMs?: number;
  /** Receives warnings about failures that the client handles internally. Default: `console.warn`. */
  warn?: (message: string) => void;
}

export interface ProducerOptions {
  /** How long to wait for more events before sending a batch, in milliseconds. Default: 5. */
  lingerMs?: number;
  /** The size in bytes at which a batch is sent immediately. A larger event forms its own batch. Default: 256 KiB. */
  batchBytes?: number;
  /** The maximum total JSON size of unacknowledged events, in bytes. Default: 8 MiB. */
  bufferBytes?: number;
}

export interface ReadOptions {
  /** The start position if there is no committed offset: `earliest`, `latest`, or an ISO 8601 time. Default: `earliest`. */
  from?: string;
  /** The name shown in the group's member list. */
  clientId?: string;
  /** Milliseconds without a heartbeat after which the member's partitions are reassigned: 1,000 to 3,600,000. Default: 45,000. */
  sessionTimeoutMs?: number;
  /** Stops reading after the current event. */
  signal?: AbortSignal;
}

type Problem = { code: string; detail?: string; status?: number; retriable?: boolean; appended?: false | 'unknown' };
type PublishResponse = { events: { partition: number; offset: number; repeated?: boolean; error?: Problem }[] };
type Page<T> = { consumer_id: number; cursor: string; events: StoredEvent<T>[]; skipped?: unknown };
type Job<T> = { lease: string | null; lease_ms: number; events: StoredEvent<T>[] };

/**
 * An error response from the server, or a client-side error with one of these codes:
 *
 * - `no_answer`: the connection failed or the request timed out.
 * - `tls_failed`: the TLS handshake failed.
 * - `bad_answer`: the response did not come from the Ottla API, for example an error page of a proxy.
 * - `buffer_full`: the producer's buffer is full.
 */
export class OttlaError extends Error {
  override readonly name = 'OttlaError';
  readonly code: string;
  readonly status: number | undefined;
  readonly retriable: boolean;
  /** After a failed publish, `false` means that no attempt appended the event. */
  readonly appended: false | 'unknown';

  constructor(problem: Problem) {
    super(problem.detail ?? problem.code);
    this.code = problem.code;
    this.status = problem.status;
    this.retriable = problem.retriable ?? false;
    this.appended = problem.appended ?? 'unknown';
  }
}

/** Thrown by a queue handler to dead-letter its event without further retries. */
export class Rejected extends Error {}

const REQUEST_TIMEOUT_MS = 30_000;
const POLL_WAIT_MS = 10_000;

/** A client for one deployment. It does not need to be closed. */
export class Ottla {
  readonly options: Readonly<Options>;
  readonly #urls: string[];

  /**
   * @param urls the server URL, or comma-separated node URLs; after a retriable error, the client switches to the next one
   * @throws TypeError if a URL or the token is malformed
   */
  constructor(urls: string, options: Options = {}) {
    this.#urls = urls.split(',').map((url) => url.trim().replace(/\/$/, ''));
    if (!this.#urls.every((url) => /^https?:\/\/[^@]+$/.test(url) && URL.canParse(url))) {
      throw new TypeError('The URL must look like http://HOST:PORT or https://HOST:PORT.');
    }
    if (/[^!-~]/.test(options.token ?? '')) throw new TypeError('The token must contain only visible ASCII characters.');
    this.options = options;
  }

  /**
   * Publishes one event, and resolves when it is committed. Concurrent calls are not ordered.
   *
   * @throws OttlaError on a non-retriable error, or when `retryMs` has elapsed
   */
  async publish(topic: string, event: NewEvent): Promise<Receipt> {
    return new Producer(this, topic, { batchBytes: 0 }).send(event);
  }

  /** Creates a batching producer for a topic. */
  producer(topic: string, options: ProducerOptions = {}): Producer {
    return new Producer(this, topic, options);
  }

  /**
   * Consumes a topic as a member of a group, until `options.signal` aborts. Events are handled one at a time, at least once: an offset is
   * committed only after its handler has completed.
   *
   * If the handler throws, the member leaves the group and the call rejects with that error. The group resumes at the failed event.
   *
   * @throws OttlaError on a non-retriable error
   */
  async consume<T>(topic: string, options: ReadOptions & { group: string }, handle: (event: StoredEvent<T>) => unknown): Promise<void> {
    const { signal } = options;
    let committed;
    for await (const { consumer_id, cursor, events } of this.#pages<T>(topic, options, { group: options.group, auto_commit: false })) {
      const handled = new Map<number, number>();
      try {
        for (const event of events) {
          if (signal?.aborted) return;
          await handle(event);
          handled.set(event.partition, event.offset + 1);
        }
        handled.clear();
        // Cursors are cumulative, so the next commit also covers a failed one.
        if (cursor !== committed && (await this.#commit({ consumer_id, cursor }))) committed = cursor;
      } finally {
        const offsets = [...handled].map(([partition, offset]) => ({ topic, partition, offset }));
        if (offsets.length > 0) await this.#tryRequest('POST', '/offset', { consumer_id, offsets });
      }
    }
  }

  /**
   * Processes the events of a queue one at a time, until `signal` aborts. The lease is renewed while the handler runs.
   *
   * The event is accepted if the handler returns, dead-lettered if it throws `Rejected`, and released for redelivery on any other error.
   *
   * @throws OttlaError on a non-retriable error, such as `queue_not_found`
   */
  async work<T>(queue: string, handle: (event: StoredEvent<T>) => unknown, signal?: AbortSignal): Promise<void> {
    const [path, id, cluster] = [`/queue/${encodeURIComponent(queue)}`, crypto.randomUUID(), this.options.cluster];
    let acknowledgement: object | undefined;
    for (let failures = 0; !signal?.aborted; ) {
      const job = await this.request<Job<T>>('POST', `${path}/take`, { cluster, id, wait_ms: POLL_WAIT_MS, ...acknowledgement }, signal)
        .catch((error) => (signal?.aborted ? undefined : error.retriable ? backOff(this, error, failures++) : Promise.reject(error)));
      if (job) [acknowledgement, failures] = [undefined, 0];
      if (!job?.lease) continue;
      job.events.forEach(extractId);
      const renewals = setInterval(() => this.#tryRequest('POST', `${path}/ack`, { cluster, renew: job.lease }), job.lease_ms / 3);
      acknowledgement = await Promise.resolve(job.events[0]).then(handle).then(
        () => ({ accept: job.lease }),
        (error) => ({ [error instanceof Rejected ? 'reject' : 'release']: job.lease, reason: [...String(error)].slice(0, 200).join('') }),
      ).finally(() => clearInterval(renewals));
    }
    if (acknowledgement) await this.#tryRequest('POST', `${path}/ack`, { cluster, ...acknowledgement });
  }

  /**
   * Yields the events of all partitions as they arrive, without a shared group. Resumes from its position after a retriable error.
   *
   * @throws OttlaError on a non-retriable error
   */
  async *stream<T>(topic: string, options: ReadOptions = {}): AsyncGenerator<StoredEvent<T>, void> {
    for await (const page of this.#pages<T>(topic, options, { auto_commit: true })) {
      for (const event of page.events) {
        if (options.signal?.aborted) return;
        yield event;
      }
    }
  }

  /**
   * Sends an API request without retries, and returns the parsed response. A string body is sent verbatim.
   *
   * @throws OttlaError on an error response, a network failure, or a timeout after 30 s
   */
  async request<T = unknown>(method: string, path: string, body?: object | string, signal?: AbortSignal): Promise<T> {
    const [url] = this.#urls;
    const { token } = this.options;
    const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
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

  /** Joins the group, polls, and leaves on exit. Each poll sends the last cursor, so the events of a lost response are fetched again. */
  async *#pages<T>(topic: string, options: ReadOptions, membership: object): AsyncGenerator<Page<T>> {
    const { from, clientId: client_id, sessionTimeoutMs: session_timeout_ms = 45_000, signal } = options;
    const subscription = { topics: [topic], cluster: this.options.cluster, from, client_id, session_timeout_ms, ...membership };
    let id: number | undefined;
    let cursor: string | undefined;
    const leave = async () => {
      const leaving = id;
      id = undefined;
      if (leaving) await this.#tryRequest('DELETE', `/consumer/${leaving}`);
    };
    // If heartbeats fail, the next commit or poll reports the reason.
    const heartbeats = setInterval(() => id && this.request('POST', `/consumer/${id}/heartbeat`).catch(() => {}), session_timeout_ms / 3);
    try {
      for (let failures = 0; !signal?.aborted; ) {
        try {
          id ??= (await this.request<{ consumer_id: number }>('POST', '/consumer', subscription)).consumer_id;
          const resume = cursor ? `&cursor=${cursor}&wait_ms=${POLL_WAIT_MS}` : '';
          const page: Page<T> = await this.request('GET', `/events?consumer_id=${id}${resume}`, undefined, signal);
          cursor = page.cursor;
          failures = 0;
          if (page.skipped) warn(this, `Events were deleted before they were read: ${JSON.stringify(page.skipped)}`);
          page.events.forEach(extractId);
          yield page;
        } catch (error) {
          if (signal?.aborted) return;
          if (!(error instanceof OttlaError && (error.retriable || error.code === 'poll_superseded'))) throw error;
          // Without a cursor, this consumer would skip the events of the lost response. A new one starts at the committed offsets.
          if (!cursor) await leave();
          await backOff(this, error, failures++);
        }
      }
    } finally {
      clearInterval(heartbeats);
      await leave();
    }
  }

  /** Commits offsets. Returns false after a retriable error, or if a partition was reassigned. Throws on other errors. */
  async #commit(body: object): Promise<boolean> {
    const error = await this.#tryRequest('POST', '/offset', body);
    if (error && !error.retriable && error.code !== 'not_assigned') throw error;
    return !error;
  }

  /** Sends a best-effort request whose failure cannot lose events. Logs and returns the error instead of throwing it. */
  async #tryRequest(method: string, path: string, body?: object): Promise<OttlaError | undefined> {
    const error = await this.request(method, path, body).then(() => undefined, (thrown: OttlaError) => thrown);
    if (error) warn(this, `${method} ${path} failed: ${error.message}`);
    return error;
  }
}

interface PendingEvent {
  json: string;
  sizeBytes: number;
  queuedAtMs: number;
  appended: false | 'unknown';
  resolve(receipt: Receipt): void;
  reject(error: unknown): void;
}

/** Publishes events in batches. Only one request is in flight at a time, which preserves the `send` order within each partition. */
export class Producer {
  readonly #client: Ottla;
  readonly #path: string;
  readonly #limits: Required<ProducerOptions>;
  #batch: PendingEvent[] = [];
  #batchBytes = 0;
  #bufferedBytes = 0;
  #endLinger = () => {};
  #lastDelivery = Promise.resolve();

  constructor(client: Ottla, topic: string, { lingerMs = 5, batchBytes = 256 << 10, bufferBytes = 8 << 20 }: ProducerOptions = {}) {
    const { cluster } = client.options;
    this.#client = client;
    this.#path = `/events?${new URLSearchParams({ topic, ...(cluster && { cluster }) })}`;
    this.#limits = { lingerMs, batchBytes, bufferBytes };
  }

  /**
   * Queues an event. The promise resolves when the event is committed, or rejects with an `OttlaError`.
   * If the buffer is full, throws `buffer_full` synchronously, so that later events cannot be sent first. Await `flush`, then retry.
   */
  send(event: NewEvent): Promise<Receipt> {
    const json = JSON.stringify({ ...event, id: event.id ?? crypto.randomUUID() });
    const sizeBytes = new TextEncoder().encode(json).length;
    if (this.#bufferedBytes > 0 && this.#bufferedBytes + sizeBytes > this.#limits.bufferBytes) {
      throw new OttlaError({ code: 'buffer_full', detail: 'The buffer is full: await flush().', retriable: true, appended: false });
    }
    if (this.#batch.length === 0 || this.#batchBytes + sizeBytes > this.#limits.batchBytes) this.#beginBatch();
    this.#batchBytes += sizeBytes;
    this.#bufferedBytes += sizeBytes;
    if (this.#batchBytes >= this.#limits.batchBytes) this.#endLinger();
    return new Promise((resolve, reject) => {
      this.#batch.push({ json, sizeBytes, queuedAtMs: performance.now(), appended: false, resolve, reject });
    });
  }

  /** Sends the buffered events immediately, and resolves when all have completed. Errors are reported through the promises of `send`. */
  flush(): Promise<void> {
    this.#endLinger();
    return this.#lastDelivery;
  }

  /** Starts a batch. It accepts events until it is full, or until its linger time has elapsed and the previous batch has completed. */
  #beginBatch(): void {
    const batch: PendingEvent[] = [];
    const linger = timeoutSignal(this.#limits.lingerMs);
    const lingered = new Promise((resolve) => (linger.signal.onabort = resolve));
    this.#lastDelivery = Promise.all([this.flush(), lingered]).then(async () => {
      if (this.#batch === batch) this.#batch = [];
      await this.#deliver(batch).catch((error) => batch.forEach((event) => event.reject(error)));
      for (const event of batch) this.#bufferedBytes -= event.sizeBytes;
    });
    this.#batch = batch;
    this.#batchBytes = 0;
    this.#endLinger = linger.end;
  }

  async #deliver(batch: PendingEvent[]): Promise<void> {
    const deadlineMs = batch.at(-1)!.queuedAtMs + (this.#client.options.retryMs ?? 120_000);
    for (let failures = 0; ; failures++) {
      const failed = await this.#post(batch);
      if (failed.size === 0) return;
      batch = [...failed.keys()];
      const errors = [...failed.values()];
      const error = errors.find((each) => !each.retriable) ?? errors[0];
      if (error.retriable && performance.now() < deadlineMs) {
        await backOff(this.#client, error, failures);
      } else if (!error.retriable && batch.length > 1 && [207, 400, 413, 422].includes(error.status ?? 0)) {
        // One invalid event also fails the valid events of its batch. Bisecting isolates it while preserving order.
        await this.#deliver(batch.slice(0, batch.length >> 1));
        return this.#deliver(batch.slice(batch.length >> 1));
      } else {
        return failed.forEach((last, event) => event.reject(new OttlaError({ ...last, detail: last.message, appended: event.appended })));
      }
    }
  }

  /** Makes one attempt to send a batch. Resolves the committed events, and returns the failed ones in order. */
  async #post(batch: PendingEvent[]): Promise<Map<PendingEvent, OttlaError>> {
    const failed = new Map<PendingEvent, OttlaError>();
    try {
      const response = await this.#client.request<PublishResponse>('POST', this.#path, `{"events":[${batch.map((event) => event.json)}]}`);
      batch.forEach((event, index) => {
        const { error, partition, offset, repeated = false } = response.events[index];
        if (error) failed.set(event, new OttlaError({ ...error, status: 207 }));
        else event.resolve({ partition, offset, repeated });
      });
    } catch (error) {
      if (!(error instanceof OttlaError)) throw error;
      for (const event of batch) failed.set(event, error);
    }
    failed.forEach((error, event) => (event.appended ||= error.appended));
    return failed;
  }
}

/** Moves the header `ottla-id` to `id`, so that the other headers can be published again under another id. */
function extractId(event: NewEvent): void {
  event.id = event.headers?.['ottla-id'] ?? event.header_list?.find((header) => header.name === 'ottla-id')?.value ?? undefined;
  delete event.headers?.['ottla-id'];
  event.header_list &&= event.header_list.filter((header) => header.name !== 'ottla-id');
}

function parseResponse({ ok, status, headers }: Response, text: string): unknown {
  const type = headers.get('Content-Type') ?? '';
  if (status === 204) return undefined;
  if (ok && type.startsWith('application/json')) return JSON.parse(text);
  if (type.startsWith('application/problem+json')) throw new OttlaError(JSON.parse(text));
  const detail = `Unexpected non-JSON response: ${status} ${text.slice(0, 200)}`;
  throw new OttlaError({ code: 'bad_answer', detail, status, retriable: [429, 502, 503, 504].includes(status) });
}

function networkError(url: string, error: Error): OttlaError {
  const { code = '', message } = (error.cause ?? error) as Error & { code?: string };
  if (/CERT|UNABLE_TO_VERIFY|WRONG_VERSION_NUMBER/.test(code)) {
    return new OttlaError({ code: 'tls_failed', detail: `TLS with ${url} failed: ${message}`, appended: false });
  }
  return new OttlaError({ code: 'no_answer', detail: `No response from ${url}: ${message || code}`, retriable: true });
}

/** Returns a signal that aborts after `ms` milliseconds, when `parent` aborts, or when `end` is called. */
function timeoutSignal(ms: number, parent?: AbortSignal): { signal: AbortSignal; end(): void } {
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

/** Waits with exponential backoff, up to 2 s. Jitter prevents clients from retrying simultaneously. */
function backOff(client: Ottla, error: OttlaError, failures: number): Promise<void> {
  if (failures % 30 === 0) warn(client, `Retrying: ${error.message}`);
  return new Promise((resolve) => setTimeout(resolve, Math.min(50 * 2 ** failures, 1000) * (1 + Math.random())));
}

function warn(client: Ottla, message: string): void {
  (client.options.warn ?? console.warn)(`ottla: ${message}`);
}
