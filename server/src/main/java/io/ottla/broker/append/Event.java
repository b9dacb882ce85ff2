package io.ottla.broker.append;

import io.ottla.log.batch.Header;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An event to append. Its bytes are not copied and must not be changed until the answer.
 *
 * @param partition null if the partition is chosen by key or round-robin
 * @param key null if the event has none; an empty key is a key
 * @param value null for a tombstone
 * @param timestampMs the event's own time, or {@link #NO_TIMESTAMP} for the time of the request
 */
public record Event(
    @Nullable Integer partition,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers,
    long timestampMs) {
  /** The timestamp of an event without a time of its own. */
  public static final long NO_TIMESTAMP = Long.MIN_VALUE;

  /** Returns the total size of key, value and headers, in bytes. */
  public long sizeBytes() {
    long bytes = key == null ? 0 : key.remaining();
    bytes += value == null ? 0 : value.remaining();
    for (int i = 0; i < headers.size(); i++) {
      Header header = headers.get(i);
      bytes += header.name().getBytes(StandardCharsets.UTF_8).length;
      bytes += header.value() == null ? 0 : header.value().length;
    }
    return bytes;
  }
}
