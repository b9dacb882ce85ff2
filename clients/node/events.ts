import { isBinary, toBase64, toJson } from './json.js';

/** An event to publish. The field names match the HTTP API. @stable */
export interface NewEvent {
  /** 1 to 256 bytes. Prevents duplicates across calls, within the deduplication window. The client's own retries need no id. */
  id?: string;
  /**
   * Text or bytes. Events with the same key go to the same partition, which preserves their order. Only a key with a schema may be other
   * JSON.
   */
  key?: string | number | bigint | boolean | object | null;
  key_base64?: string;
  /** The registered schema with which the server encodes `key`, or has decoded it. */
  key_schema_id?: number;
  /**
   * A JSON value, or bytes such as a `Buffer`. `null` is a tombstone, which deletes its key from a compacted topic. A part that JSON cannot
   * represent, such as `NaN`, an invalid date or a `Map`, is a `TypeError`. A `bigint` is written as a number.
   */
  value?: unknown;
  /** Text to store verbatim, such as a `rawValue`. An alternative to `value`. */
  value_text?: string;
  value_base64?: string;
  /** The registered schema with which the server encodes `value`, or has decoded it. See docs/events/schemas.md. */
  schema_id?: number;
  headers?: Record<string, string>;
  header_list?: { name: string; value?: string | null; value_base64?: string }[];
  partition?: number;
  /** Milliseconds since the Unix epoch. Default: the time of the request, by the client's clock if the request has event ids. */
  timestamp?: number;
  /** The delay before queues deliver the event, in milliseconds, up to 30 days. Consumers and streams receive it immediately. */
  delay_ms?: number;
  /** The time before which queues do not deliver the event, as a date or in RFC 3339. An alternative to `delay_ms`. */
  due_at?: Date | string | null;
}

/**
 * An event read from a topic. A non-JSON value is in `value_base64`. The type of `value` is not checked at run time.
 * An integer beyond ±(2^53 - 1) is a `bigint`, so declare a 64-bit field as `number | bigint`.
 *
 * @stable
 */
export interface StoredEvent<T = unknown> extends NewEvent {
  /** An opaque identifier that every event has. It is the same on every read and after a restore, so it can be an idempotency key. */
  uid: string;
  topic: string;
  partition: number;
  offset: number;
  timestamp: number;
  value: T;
  /** Why a key or value that starts with a schema id was not decoded. */
  decode_error?: string;
  /** The JSON text of `value` as stored or decoded, with all its decimals. Undefined for tombstones and non-JSON values. Not enumerable. */
  readonly rawValue: string | undefined;
}

/** An event of a stream or a page. @stable */
export interface StreamEvent<T = unknown> extends StoredEvent<T> {
  /** The position after this event, at which `read` or `stream` can continue. */
  cursor: string;
}

/** The position of a published event. `repeated` is true if an earlier request had appended an event with its id. @stable */
export type Receipt = { cluster: string; topic: string; partition: number; offset: number; repeated: boolean };

/** Returns the event with a binary key or value in the field that the API has for it. Rejects a `value` that is set to undefined. */
export function encodeBytes<E extends NewEvent>(event: E): E {
  if (event && 'value' in event && event.value === undefined && event.value_text == null && event.value_base64 == null) {
    throw new TypeError('The field "value" is undefined. For an event without a value, omit it or pass null.');
  }
  let encoded = event;
  for (const field of ['key', 'value'] as const) {
    const bytes = event?.[field];
    if (!isBinary(bytes)) continue;
    if (event[`${field}_base64`] != null) throw new TypeError(`An event cannot have both ${field} and ${field}_base64.`);
    encoded = { ...encoded, [field]: undefined, [`${field}_base64`]: toBase64(bytes) };
  }
  return encoded;
}

/**
 * The key of events to read or erase, as it was published: text, bytes, or an object that JSON represents as text. A key with a schema must
 * be given as its stored bytes, which a read with `raw` returns.
 *
 * @experimental
 */
export type Key = string | ArrayBufferView | ArrayBuffer | { toJSON(): string };

/** Returns the field that selects the events that were published with a key. */
export function keyField(key: Key): { key: string } | { key_base64: string } {
  if (isBinary(key)) return { key_base64: toBase64(key) };
  const text: unknown = key === undefined ? key : JSON.parse(toJson(key));
  if (typeof text !== 'string') throw new TypeError('A key must be text or bytes. Pass a key with a schema as its stored bytes.');
  return { key: text };
}

/** Returns the last value of a header, if it is text. */
export function headerOf(event: NewEvent, name: string): string | undefined {
  return event.headers?.[name] ?? event.header_list?.filter((header) => header.name === name).at(-1)?.value ?? undefined;
}

/** Moves the header `ottla-id` to `id`, so that the other headers can be published again under another id. */
export function extractId(event: NewEvent): void {
  event.id = headerOf(event, 'ottla-id');
  delete event.headers?.['ottla-id'];
  event.header_list &&= event.header_list.filter((header) => header.name !== 'ottla-id');
}
