// A client of Ottla's HTTP API for Node 20 and later, without dependencies. docs/clients.md is its guide.

/** An event to publish. Its fields have the names of the HTTP API. */
export interface NewEvent {
  /** 1 to 256 bytes; a random UUID by default. The server does not append an id again while it remembers that id. */
  id?: string;
  /** Events of one key are in one partition, in their order. */
  key?: string | null;
  key_base64?: string;
  /** Anything that `JSON.stringify` takes. An event without a value is a tombstone. */
  value?: unknown;
  value_base64?: string;
  headers?: Record<string, string>;
  header_list?: { name: string; value?: string | null; value_base64?: string }[];
  partition?: number;
  /** Milliseconds since 1970. */
  timestamp?: number;
  /** Queues hold the event back for this time. */
  delay_ms?: number;
}

/** An event that was read. A value that is not JSON is in `value_base64`. Nothing checks that `value` is a `T`. */
export interface StoredEvent<T = unknown> extends NewEvent {
  topic: string;
  partition: number;
  offset: number;
  timestamp: number;
  value: T;
}

/** The place of a published event. `repeated` is true if an earlier request had appended it. */
export type Receipt = { partition: number; offset: number; repeated: boolean };

export interface Options {
  token?: string;
  /** Needed only if several clusters have a topic of the same name. */
  cluster?: string;
  /** No retry of a publish begins after this time; 120,000 by default. Readers retry without a limit. */
  retryMs?: number;
  /** Gets the failures that the client handles itself; `console.warn` by default. */
  warn?: (message: string) => void;
}

export interface ProducerOptions {
  /** The time that an event waits for others; 5 by default. */
  lingerMs?: number;
  /** A batch of this size is sent at once; 256 KiB by default. A larger event is sent alone. */
  batchBytes?: number;
  /** The limit for the JSON of all events without an answer; 8 MiB by default. */
  bufferBytes?: number;
}

export interface ReadOptions {
  /** The start of a reader without a committed offset: `earliest` (the default), `latest`, or an ISO 8601 time. */
  from?: string;
  /** The name that operators see in the list of members. */
  clientId?: string;
  /** A dead member keeps its partitions for this time: 1,000 to 3,600,000, and 45,000 by default. */
  sessionTimeoutMs?: number;
  /** Ends the reading after the current event. */
  signal?: AbortSignal;
}

type Problem = { code: string; detail?: string; status?: number; retriable?: boolean; appended?: false | 'unknown' };
type Published = { events: { partition: number; offset: number; repeated?: boolean; error?: Problem }[] };
type Page<T> = { consumer_id: number; cursor: string; events: StoredEvent<T>[]; skipped?: unknown };
type Job<T> = { lease: string | null; lease_ms: number; events: StoredEvent<T>[] };

/** A refusal by the server, or one of the client's own codes: `no_answer`, `tls_failed`, `bad_answer`, `buffer_full`. */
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

/** A worker's handler throws this to make its event a dead letter at once. */
export class Rejected extends Error {}

const REQUEST_TIMEOUT_MS = 30_000;
const POLL_WAIT_MS = 10_000;

/** The client of one deployment. It needs no closing. */
export class Ottla {
  readonly options: Readonly<Options>;
  readonly #urls: string[];

  /** `urls` is the server's URL, or those of several nodes with commas between them. */
  constructor(urls: string, options: Options = {}) {
    this.#urls = urls.split(',').map((url) => url.trim().replace(/\/$/, ''));
    if (!this.#urls.every((url) => /^https?:\/\/[^@]+$/.test(url) && URL.canParse(url))) {
      throw new TypeError('The URL must look like http://HOST:PORT or https://HOST:PORT.');
    }
    if (/[^!-~]/.test(options.token ?? '')) throw new TypeError('The token may only have visible ASCII characters.');
    this.options = options;
  }

  /** Publishes one event, and resolves when it is committed. Rejects with an `OttlaError`. Concurrent calls have no order. */
  async publish(topic: string, event: NewEvent): Promise<Receipt> {
    return new Producer(this, topic, { batchBytes: 0 }).send(event);
  }

  /** Returns a producer, which gathers events into batches. */
  producer(topic: string, options: ProducerOptions = {}): Producer {
    return new Producer(this, topic, options);
  }

  /**
   * Handles events one at a time, at least once, as a member of a group. It commits only events whose handler has finished.
   * If the handler throws, the member leaves its group and the call rejects. The next member begins with that event.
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
        // A cursor covers all pages before it, so the next commit makes up for one that fails.
        if (cursor !== committed && (await this.#commit({ consumer_id, cursor }))) committed = cursor;
      } finally {
        const offsets = [...handled].map(([partition, offset]) => ({ topic, partition, offset }));
        if (offsets.length > 0) await this.#attempt('POST', '/offset', { consumer_id, offsets });
      }
    }
  }

  /** Works off a queue, one event at a time, and renews its lease. A handler that returns accepts it, and one that throws releases it. */
  async work<T>(queue: string, handle: (event: StoredEvent<T>) => unknown, signal?: AbortSignal): Promise<void> {
    const [path, id, cluster] = [`/queue/${encodeURIComponent(queue)}`, crypto.randomUUID(), this.options.cluster];
    let verdict: object | undefined;
    for (let failures = 0; !signal?.aborted; ) {
      const job = await this.request<Job<T>>('POST', `${path}/take`, { cluster, id, wait_ms: POLL_WAIT_MS, ...verdict }, signal)
        .catch((error) => (signal?.aborted ? undefined : error.retriable ? backOff(this, error, failures++) : Promise.reject(error)));
      if (job) [verdict, failures] = [undefined, 0];
      if (!job?.lease) continue;
      job.events.forEach(extractId);
      const renewals = setInterval(() => this.#attempt('POST', `${path}/ack`, { cluster, renew: job.lease }), job.lease_ms / 3);
      verdict = await Promise.resolve(job.events[0]).then(handle).then(
        () => ({ accept: job.lease }),
        (error) => ({ [error instanceof Rejected ? 'reject' : 'release']: job.lease, reason: [...String(error)].slice(0, 200).join('') }),
      ).finally(() => clearInterval(renewals));
    }
    if (verdict) await this.#attempt('POST', `${path}/ack`, { cluster, ...verdict });
  }

  /** Yields the events of all partitions as they arrive, without a group. It continues at its place after a failure. */
  async *stream<T>(topic: string, options: ReadOptions = {}): AsyncGenerator<StoredEvent<T>, void> {
    for await (const page of this.#pages<T>(topic, options, { auto_commit: true })) {
      for (const event of page.events) {
        if (options.signal?.aborted) return;
        yield event;
      }
    }
  }

  /** Sends any request of the HTTP API once, and waits up to 30 s for its JSON. A string body is sent as it is. */
  async request<T = unknown>(method: string, path: string, body?: object | string, signal?: AbortSignal): Promise<T> {
    const [url] = this.#urls;
    const { token } = this.options;
    const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
    const json = typeof body === 'object' ? JSON.stringify(body) : body;
    const limit = timeLimit(REQUEST_TIMEOUT_MS, signal);
    try {
      const response = await fetch(url + path, { method, headers, body: json, redirect: 'manual', signal: limit.signal });
      return parseAnswer(response, await response.text()) as T;
    } catch (thrown) {
      const error = thrown instanceof OttlaError ? thrown : networkError(url, thrown as Error);
      if (error.retriable && this.#urls[0] === url) this.#urls.push(this.#urls.shift()!);
      throw error;
    } finally {
      limit.end();
    }
  }

  /** Joins, polls and leaves. Each poll names the last cursor, so the server repeats an answer that was lost. */
  async *#pages<T>(topic: string, options: ReadOptions, membership: object): AsyncGenerator<Page<T>> {
    const { from, clientId: client_id, sessionTimeoutMs: session_timeout_ms = 45_000, signal } = options;
    const subscription = { topics: [topic], cluster: this.options.cluster, from, client_id, session_timeout_ms, ...membership };
    let id: number | undefined;
    let cursor: string | undefined;
    const leave = async () => {
      const leaving = id;
      id = undefined;
      if (leaving) await this.#attempt('DELETE', `/consumer/${leaving}`);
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
          // Without a cursor, this consumer would continue after the lost answer. A new one begins at the committed offsets.
          if (!cursor) await leave();
          await backOff(this, error, failures++);
        }
      }
    } finally {
      clearInterval(heartbeats);
      await leave();
    }
  }

  /** Returns false after a temporary failure, or if another member has taken over a partition. */
  async #commit(body: object): Promise<boolean> {
    const error = await this.#attempt('POST', '/offset', body);
    if (error && !error.retriable && error.code !== 'not_assigned') throw error;
    return !error;
  }

  /** Sends a request whose failure loses no event, and returns that failure. */
  async #attempt(method: string, path: string, body?: object): Promise<OttlaError | undefined> {
    const error = await this.request(method, path, body).then(() => undefined, (thrown: OttlaError) => thrown);
    if (error) warn(this, `${method} ${path} failed: ${error.message}`);
    return error;
  }
}

interface Pending {
  json: string;
  sizeBytes: number;
  queuedAtMs: number;
  appended: false | 'unknown';
  resolve(receipt: Receipt): void;
  reject(error: unknown): void;
}

/** Publishes events in batches. One request is in flight at a time, so each partition gets its events in the order of `send`. */
export class Producer {
  readonly #client: Ottla;
  readonly #path: string;
  readonly #limits: Required<ProducerOptions>;
  #batch: Pending[] = [];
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
   * A full buffer throws `buffer_full` at once, so that no later event overtakes this one. Await `flush`, and send it again.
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

  /** Sends the queued events now, and resolves when each has its result. Failures go to the promises of `send`. */
  flush(): Promise<void> {
    this.#endLinger();
    return this.#lastDelivery;
  }

  /** A batch takes events until it is full, or until its linger and the delivery before it have ended. */
  #beginBatch(): void {
    const batch: Pending[] = [];
    const linger = timeLimit(this.#limits.lingerMs);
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

  async #deliver(batch: Pending[]): Promise<void> {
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
        // The server refuses good events together with a bad one. Halving the batch finds the bad one, and keeps the order.
        await this.#deliver(batch.slice(0, batch.length >> 1));
        return this.#deliver(batch.slice(batch.length >> 1));
      } else {
        return failed.forEach((last, event) => event.reject(new OttlaError({ ...last, detail: last.message, appended: event.appended })));
      }
    }
  }

  /** Sends a batch once. Resolves the committed events, and returns the others in their order. */
  async #post(batch: Pending[]): Promise<Map<Pending, OttlaError>> {
    const failed = new Map<Pending, OttlaError>();
    try {
      const answer = await this.#client.request<Published>('POST', this.#path, `{"events":[${batch.map((event) => event.json)}]}`);
      batch.forEach((event, index) => {
        const { error, partition, offset, repeated = false } = answer.events[index];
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

function parseAnswer({ ok, status, headers }: Response, text: string): unknown {
  const type = headers.get('Content-Type') ?? '';
  if (status === 204) return undefined;
  if (ok && type.startsWith('application/json')) return JSON.parse(text);
  if (type.startsWith('application/problem+json')) throw new OttlaError(JSON.parse(text));
  const detail = `The answer is not Ottla's JSON: ${status} ${text.slice(0, 200)}`;
  throw new OttlaError({ code: 'bad_answer', detail, status, retriable: [429, 502, 503, 504].includes(status) });
}

function networkError(url: string, error: Error): OttlaError {
  const { code = '', message } = (error.cause ?? error) as Error & { code?: string };
  if (/CERT|UNABLE_TO_VERIFY|WRONG_VERSION_NUMBER/.test(code)) {
    return new OttlaError({ code: 'tls_failed', detail: `TLS with ${url} failed: ${message}`, appended: false });
  }
  return new OttlaError({ code: 'no_answer', detail: `${url} did not answer: ${message || code}`, retriable: true });
}

/** Returns a signal that aborts after a time, with its parent, or by `end`. */
function timeLimit(ms: number, parent?: AbortSignal): { signal: AbortSignal; end(): void } {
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

/** Waits longer after each failure, up to 2 s. The jitter keeps clients from returning all at once. */
function backOff(client: Ottla, error: OttlaError, failures: number): Promise<void> {
  if (failures % 30 === 0) warn(client, `Retrying: ${error.message}`);
  return new Promise((resolve) => setTimeout(resolve, Math.min(50 * 2 ** failures, 1000) * (1 + Math.random())));
}

function warn(client: Ottla, message: string): void {
  (client.options.warn ?? console.warn)(`ottla: ${message}`);
}
