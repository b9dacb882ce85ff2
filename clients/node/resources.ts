import { Deadline } from './deadline.js';
import { NO_CONTENT, type Request } from './endpoint.js';
import { OttlaError } from './errors.js';
import { type Key, keyField } from './events.js';
import { resend, type ResentEvents, type TimeRange } from './resend.js';
import type {
  DeliveryAttempt, Erasure, NewSchedule, NewWebhook, Position, Schedule, ScheduleChanges, ScheduledEvent, Topic, TopicSettings, Webhook,
  WebhookChanges,
} from './resource-types.js';
import { backoffMs, type CallOptions, sleep, type Transport } from './transport.js';

type Kind = 'topic' | 'queue' | 'webhook' | 'incoming-webhook' | 'schedule';

/**
 * Manages the resources of one kind. Unless a method says otherwise, it retries for `timeoutMs`, which starts again with each page.
 * All reject with an `OttlaError`.
 *
 * @experimental
 */
export class Resources<Description, Settings extends object, Changes extends object, Conditions extends object = object> {
  protected readonly transport: Transport;
  readonly #kind: Kind;
  /** The kind as it is spelled in field names and error codes. */
  readonly #noun: string;

  /** Use the properties of `Ottla`. */
  constructor(transport: Transport, kind: Kind) {
    this.transport = transport;
    this.#kind = kind;
    this.#noun = kind.replace('-', '_');
  }

  /**
   * Creates a resource. With `ifNotExists`, an existing one is returned unchanged, even if its settings differ. Only then is the request
   * retried, because a retry cannot tell who created the resource. A schedule's is always retried, since creating the same one again
   * changes nothing.
   */
  async create(name: string, settings: Settings, options: CallOptions & { ifNotExists?: boolean } = {}): Promise<Description> {
    const request = { method: 'POST', path: this.transport.path([this.#kind]), body: { ...settings, name }, expects: 'name' };
    const call = this.transport.call(options);
    if (!options.ifNotExists) {
      return this.#kind === 'schedule' ? this.transport.send(request, call) : this.transport.sendOnce(request, call);
    }
    try {
      return await this.transport.send(request, call);
    } catch (error) {
      const exists = this.#kind === 'webhook' ? 'queue_exists' : `${this.#noun}_exists`;
      if (error instanceof OttlaError && error.code === exists) return this.transport.send(this.#request('GET', name), call);
      throw error;
    }
  }

  /** Returns the settings and state of a resource. */
  async describe(name: string, options?: CallOptions): Promise<Description> {
    return this.transport.send(this.#request('GET', name), this.transport.call(options));
  }

  /** Yields all resources that the caller may describe, and fetches pages as needed. */
  list(options?: Conditions & CallOptions): AsyncGenerator<Description, void> {
    return this.items([this.#kind], `${this.#noun}s`, options);
  }

  /** Changes the given settings, and keeps the others. See `delete` for `force`. */
  async alter(name: string, changes: Changes, options: CallOptions & { force?: boolean } = {}): Promise<Description> {
    const body = options.force ? { ...changes, force: true } : changes;
    return this.transport.send(this.#request('PATCH', name, body), this.transport.call(options));
  }

  /**
   * Deletes a resource, without retries. Fails with `data_loss_not_allowed` if that would remove unfinished jobs or dead letters, unless
   * `force` is set. Incoming webhooks and schedules have no jobs, and reject `force`.
   */
  async delete(name: string, options: CallOptions & { force?: boolean } = {}): Promise<void> {
    const path = this.transport.path([this.#kind, name], { force: options.force || undefined });
    await this.transport.sendOnce({ method: 'DELETE', path, expects: NO_CONTENT }, this.transport.call(options));
  }

  /** @param options the signal, and the conditions of the query */
  protected async *items<Item>(segments: string[], field: string, options?: CallOptions): AsyncGenerator<Item, void> {
    let cursor: unknown;
    do {
      const request = { method: 'GET', path: this.transport.path(segments, { ...options, signal: undefined, cursor }), expects: field };
      const page = await this.transport.send<Record<string, unknown>>(request, this.transport.call(options));
      yield* page[field] as Item[];
      cursor = page.next_cursor;
    } while (cursor);
  }

  #request(method: string, name: string, body?: object): Request {
    return { method, path: this.transport.path([this.#kind, name]), body, expects: 'name' };
  }
}

/** Manages topics. @experimental */
export class Topics extends Resources<Topic, TopicSettings, TopicSettings> {
  /**
   * Starts to erase the existing events of 1 to 10,000 keys, which cannot be undone. Requires `erase:TOPIC`. Fails with
   * `data_loss_not_allowed` if the keys have unfinished jobs or dead letters, unless `force` is set. See docs/operations/erasure.md.
   *
   * It is not retried. After a failure, the erasure may have started. A second call starts another, which also covers newer events.
   *
   * @throws TypeError if `keys` is not an array of keys
   */
  async erase(name: string, keys: readonly Key[], options: CallOptions & { force?: boolean } = {}): Promise<Erasure> {
    if (!Array.isArray(keys)) throw new TypeError('Pass the keys as an array.');
    const body = { keys: [] as string[], keys_base64: [] as string[], force: options.force };
    for (const field of Array.from(keys, keyField)) {
      if ('key' in field) body.keys.push(field.key);
      else body.keys_base64.push(field.key_base64);
    }
    const request = { method: 'POST', path: this.transport.path(['topic', name, 'erasures']), body, expects: 'erased_events' };
    return this.transport.sendOnce(request, this.transport.call(options));
  }

  /** Returns the status of an erasure. */
  async describeErasure(name: string, id: string, options?: CallOptions): Promise<Erasure> {
    const request = { method: 'GET', path: this.transport.path(['topic', name, 'erasures', id]), expects: 'erased_events' };
    return this.transport.send(request, this.transport.call(options));
  }

  /**
   * Resolves when an erasure is completed, and rejects with `erasure_partial` if it ends as partial. `timeoutMs` applies to each request
   * for its status, so use a signal to limit the wait.
   */
  async waitForErasure(name: string, id: string, options?: CallOptions): Promise<Erasure> {
    for (let polls = 0; ; polls++) {
      const erasure = await this.describeErasure(name, id, options);
      if (erasure.state === 'completed') return erasure;
      if (erasure.state === 'partial') {
        throw new OttlaError({ code: 'erasure_partial', detail: 'Events remain whose keys have another encoding, and may be the same keys.' });
      }
      await sleep(backoffMs(polls), { deadline: new Deadline(), signal: options?.signal });
    }
  }

  /** Yields the erasures of a topic, newest first. */
  erasures(name: string, options?: CallOptions): AsyncGenerator<Erasure, void> {
    return this.items(['topic', name, 'erasures'], 'erasures', options);
  }
}

/** `search` is a part of the name or URL, and `limit` is the size of a page. @experimental */
export type WebhookConditions = { search?: string; state?: Webhook['state']; topic?: string; limit?: number };

/** `id` is the id that an event was published with, and `limit` is the size of a page. @experimental */
export type AttemptConditions = Partial<Position> & { outcome?: 'succeeded' | 'failed'; id?: string; limit?: number };

/** Manages outgoing webhooks. See docs/jobs/webhooks.md. @experimental */
export class Webhooks extends Resources<Webhook, NewWebhook, WebhookChanges, WebhookConditions> {
  /** Yields the logged attempts, newest first. */
  attempts(name: string, options?: AttemptConditions & CallOptions): AsyncGenerator<DeliveryAttempt, void> {
    return this.items(['webhook', name, 'attempts'], 'attempts', options);
  }

  /** Sends a test message, without retries. Resolves even if the endpoint fails. */
  async test(name: string, options?: CallOptions): Promise<DeliveryAttempt> {
    const request = { method: 'POST', path: this.transport.path(['webhook', name, 'test']), expects: 'succeeded' };
    return this.transport.sendOnce(request, this.transport.call(options));
  }

  /** Sends one event or a time range again, like `Jobs.resend`. The events keep their `webhook-id`. */
  async resend(name: string, events: Position | TimeRange, options?: CallOptions & { dryRun?: boolean }): Promise<ResentEvents> {
    return resend(this.transport, this.transport.path(['webhook', name, 'resend']), events, options);
  }
}

/** Manages schedules. To pause or resume one, `alter` its `paused`. See docs/jobs/schedules.md. @experimental */
export class Schedules extends Resources<Schedule, NewSchedule, ScheduleChanges, { topic?: string }> {
  /** Publishes the schedule's event once more, even if it is paused. It is not retried, because a failed call may have published it. */
  async runNow(name: string, options?: CallOptions): Promise<ScheduledEvent> {
    const request = { method: 'POST', path: this.transport.path(['schedule', name, 'run']), expects: 'offset' };
    return this.transport.sendOnce(request, this.transport.call(options));
  }
}

/** Drops the other fields of an event or attempt, which the server would reject. */
export function positionOf({ topic, partition, offset }: Position): Position {
  return { topic, partition, offset };
}
