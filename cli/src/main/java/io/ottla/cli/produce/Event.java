package io.ottla.cli.produce;

import io.ottla.client.Header;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An event parsed from an input line. The arrays must not be modified.
 *
 * @param topic null if unspecified; only transactions use it
 * @param key null if the event has no key
 * @param value null for a tombstone
 * @param partition null if unspecified; may exceed the topic's partition count
 * @param timestamp epoch milliseconds; null if unspecified
 * @param schemaId the schema with which the server encodes the value; null if unspecified
 * @param keySchemaId likewise for the key, which is then JSON
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Event(
    @Nullable String topic,
    byte @Nullable [] key,
    byte @Nullable [] value,
    @Nullable Integer partition,
    @Nullable Long timestamp,
    List<Header> headers,
    @Nullable Integer schemaId,
    @Nullable Integer keySchemaId) {
  /** Returns an event that has only a key and a value. */
  static Event of(byte @Nullable [] key, byte @Nullable [] value) {
    return new Event(null, key, value, null, null, List.of(), null, null);
  }
}
