import type { DeliveryAttempt, NewWebhook, Position, Topic, TopicSettings, Webhook, WebhookChanges } from './resource-types.js';
import { copyError, OttlaError, type Transport } from './transport.js';

type Kind = 'topic' | 'queue' | 'webhook' | 'incoming-webhook';

/**
 * Manages the resources of one kind. Unless a method says otherwise, it retries for `retryMs`. All reject with an `OttlaError`.
 *
 * @experimental
 */
export class Resources<Description, Settings extends object, Changes extends object, Conditions extends object = never> {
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
   * retried, because a retry cannot tell who created the resource.
   */
  async create(name: string, settings: Settings, { ifNotExists = false } = {}): Promise<Description> {
    const send = () => this.transport.request<Description>('POST', this.transport.path([this.#kind]), { ...settings, name });
    if (!ifNotExists) return send();
    try {
      return await this.transport.retry(send);
    } catch (error) {
      const exists = this.#kind === 'webhook' ? 'queue_exists' : `${this.#noun}_exists`;
      if (error instanceof OttlaError && error.code === exists) return this.describe(name);
      throw error;
    }
  }

  /** Returns the settings and state of a resource. */
  describe(name: string): Promise<Description> {
    return this.transport.get([this.#kind, name]);
  }

  /** Yields all resources that the caller may describe, and fetches pages as needed. */
  list(conditions?: Conditions): AsyncGenerator<Description, void> {
    return this.items([this.#kind], `${this.#noun}s`, conditions);
  }

  /** Changes the given settings, and keeps the others. See `delete` for `force`. */
  alter(name: string, changes: Changes, { force = false } = {}): Promise<Description> {
    return this.transport.sendIdempotent('PATCH', [this.#kind, name], force ? { ...changes, force } : changes);
  }

  /**
   * Deletes a resource, without retries. Fails with `data_loss_not_allowed` if that would remove unfinished jobs or dead letters, unless
   * `force` is set. Incoming webhooks have no jobs, and reject `force`.
   */
  async delete(name: string, { force = false } = {}): Promise<void> {
    await this.transport.request('DELETE', this.transport.path([this.#kind, name], { force: force || undefined }));
  }

  protected async *items<Item>(segments: string[], field: string, conditions?: object): AsyncGenerator<Item, void> {
    let cursor: unknown;
    do {
      const page = await this.transport.get<Record<string, unknown>>(segments, { ...conditions, cursor });
      yield* page[field] as Item[];
      cursor = page.next_cursor;
    } while (cursor);
  }
}

/** Manages topics. @experimental */
export class Topics extends Resources<Topic, TopicSettings, TopicSettings> {}

/** `search` is a part of the name or URL, and `limit` is the size of a page. @experimental */
export type WebhookConditions = { search?: string; state?: Webhook['state']; topic?: string; limit?: number };

/** `id` is the id that an event was published with, and `limit` is the size of a page. @experimental */
export type AttemptConditions = Partial<Position> & { outcome?: 'succeeded' | 'failed'; id?: string; limit?: number };

/**
 * The event timestamps from `since` (inclusive) to `until` (exclusive). A number counts milliseconds since the Unix epoch.
 *
 * @experimental
 */
export type TimeRange = { since: Date | string | number; until?: Date | string | number; topic?: string };

/** `count` events were queued again. `pending` ones had not finished, and are sent anyway. @experimental */
export type ResentEvents = { count: number; pending: number };

/** Manages outgoing webhooks. See docs/webhooks.md. @experimental */
export class Webhooks extends Resources<Webhook, NewWebhook, WebhookChanges, WebhookConditions> {
  /** Yields the logged attempts, newest first. */
  attempts(name: string, conditions?: AttemptConditions): AsyncGenerator<DeliveryAttempt, void> {
    return this.items(['webhook', name, 'attempts'], 'attempts', conditions);
  }

  /** Sends a test message, without retries. Resolves even if the endpoint fails. */
  async test(name: string): Promise<DeliveryAttempt> {
    return this.transport.request('POST', this.transport.path(['webhook', name, 'test']));
  }

  /** Sends one event again, or those of a time range that match the webhook's filter. They keep their `webhook-id`. */
  async resend(name: string, events: Position | TimeRange): Promise<ResentEvents> {
    const selection = 'offset' in events ? positionOf(events) : { ...events, limit: 1000 };
    const total = { count: 0, pending: 0 };
    let cursor: string | undefined;
    do {
      const result = await this.transport.retry(() => this.#resendPage(name, selection, cursor));
      total.count += result.count;
      total.pending += result.pending;
      cursor = result.next_cursor ?? undefined;
    } while (cursor);
    return total;
  }

  async #resendPage(name: string, selection: object, cursor?: string): Promise<ResentEvents & { next_cursor: string | null }> {
    try {
      return await this.transport.request('POST', this.transport.path(['webhook', name, 'resend']), { ...selection, cursor });
    } catch (error) {
      // Space becomes free as the earlier pages are delivered. Starting again would repeat them.
      const isFull = error instanceof OttlaError && error.code === 'too_many_queues';
      throw isFull && cursor ? copyError(error, { retriable: true }) : error;
    }
  }
}

/** Drops the other fields of an event or attempt, which the server would reject. */
export function positionOf({ topic, partition, offset }: Position): Position {
  return { topic, partition, offset };
}
