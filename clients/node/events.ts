/** An event to publish. The field names match the HTTP API. @stable */
export interface NewEvent {
  /** 1 to 256 bytes. Prevents duplicates across calls, within the deduplication window. The client's own retries need no id. */
  id?: string;
  /** Events with the same key go to the same partition, which preserves their order. Only a key with a schema may be other JSON. */
  key?: string | number | boolean | object | null;
  key_base64?: string;
  /** The registered schema with which the server encodes `key`, or has decoded it. */
  key_schema_id?: number;
  /** Any value that `JSON.stringify` accepts. `null` is a tombstone, which deletes its key from a compacted topic. */
  value?: unknown;
  /** Text to store verbatim, such as a `rawValue`. An alternative to `value`. */
  value_text?: string;
  value_base64?: string;
  /** The registered schema with which the server encodes `value`, or has decoded it. See docs/schemas.md. */
  schema_id?: number;
  headers?: Record<string, string>;
  header_list?: { name: string; value?: string | null; value_base64?: string }[];
  partition?: number;
  /** Milliseconds since the Unix epoch. Default: the time of the request. */
  timestamp?: number;
  /** The delay before queues deliver the event, in milliseconds, up to 30 days. Consumers and streams receive it immediately. */
  delay_ms?: number;
  /** The time before which queues do not deliver the event, as a date or in RFC 3339. An alternative to `delay_ms`. */
  due_at?: Date | string | null;
}

/** An event read from a topic. A non-JSON value is in `value_base64`. The type of `value` is not checked at run time. @stable */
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
  /** The JSON text of `value` as stored or decoded, without rounded numbers. Undefined for tombstones and non-JSON values. Not enumerable. */
  readonly rawValue: string | undefined;
}

/** The position of a published event. `repeated` is true if an earlier request had appended an event with its id. @stable */
export type Receipt = { cluster: string; partition: number; offset: number; repeated: boolean };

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
