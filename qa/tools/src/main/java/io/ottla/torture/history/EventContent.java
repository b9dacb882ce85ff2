package io.ottla.torture.history;

import io.ottla.driver.Api;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.zip.CRC32C;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Derives the content of an event from the run's seed and the event id, so that reads can be
 * verified without storing what was sent. Immutable.
 *
 * <p>The value is an object with the id, padding of random length, and a checksum over both. Most
 * events have a key, half have an explicit timestamp, and half have one or two headers.
 */
final class EventContent {
  private static final long BASE_TIMESTAMP_MS = 1_700_000_000_000L;

  private final long seed;

  EventContent(long seed) {
    this.seed = seed;
  }

  /** Returns the event in the format of a publish request, without topic and partition. */
  ObjectNode event(long id) {
    long hash = hash(id);
    ObjectNode event = Api.object();
    if (hasKey(hash)) {
      event.put("key", key(hash));
    }
    event.set("value", value(id, hash));
    if (hasTimestamp(hash)) {
      event.put("timestamp", timestamp(hash));
    }
    ObjectNode headers = headers(hash);
    if (!headers.isEmpty()) {
      event.set("headers", headers);
    }
    return event;
  }

  /** Describes how an event differs from its expected content, if it does. */
  Optional<String> describeMismatch(long id, JsonNode actual) {
    long hash = hash(id);
    if (!value(id, hash).equals(actual.path("value"))) {
      return Optional.of("value " + actual.path("value"));
    }
    String key = actual.path("key").isString() ? actual.path("key").asString() : null;
    if (hasKey(hash) ? !key(hash).equals(key) : key != null) {
      return Optional.of(
          "key " + actual.path("key") + " instead of " + (hasKey(hash) ? key(hash) : "none"));
    }
    if (hasTimestamp(hash) && actual.path("timestamp").asLong(-1) != timestamp(hash)) {
      return Optional.of(
          "timestamp " + actual.path("timestamp") + " instead of " + timestamp(hash));
    }
    JsonNode headers = actual.path("headers");
    ObjectNode expected = headers(hash);
    boolean matches = expected.isEmpty() ? headers.isEmpty() : expected.equals(headers);
    return matches
        ? Optional.empty()
        : Optional.of("headers " + headers + " instead of " + expected);
  }

  private static boolean hasKey(long hash) {
    return (hash & 3) != 0;
  }

  private static String key(long hash) {
    return "k" + ((hash >>> 8) & 1023);
  }

  private static boolean hasTimestamp(long hash) {
    return (hash >>> 24 & 1) == 0;
  }

  private static long timestamp(long hash) {
    return BASE_TIMESTAMP_MS + (hash >>> 32 & 0xfffff);
  }

  private static ObjectNode headers(long hash) {
    ObjectNode headers = Api.object();
    for (int i = 0; i < (hash >>> 20 & 3) - 1; i++) {
      headers.put("h" + i, Long.toHexString(hash + i));
    }
    return headers;
  }

  private static ObjectNode value(long id, long hash) {
    String text = EventId.format(id);
    int paddingBytes = (int) (hash >>> 40 & 127) * ((hash >>> 48 & 31) == 0 ? 20 : 1);
    String padding = Character.toString('a' + (int) (hash >>> 56 & 15)).repeat(paddingBytes);
    CRC32C checksum = new CRC32C();
    checksum.update((text + padding).getBytes(StandardCharsets.US_ASCII));
    return Api.object()
        .put("id", text)
        .put("filling", padding)
        .put("sum", Long.toHexString(checksum.getValue()));
  }

  /**
   * Hashes the id with the SplitMix64 finalizer, so that every output bit depends on every input
   * bit.
   */
  private long hash(long id) {
    long mixed = seed + id * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ (mixed >>> 30)) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
    return mixed ^ (mixed >>> 31);
  }
}
