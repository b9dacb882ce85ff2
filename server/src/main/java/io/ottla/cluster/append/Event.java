package io.ottla.cluster.append;

import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An event to append. Its bytes are not copied and must not be changed until the answer.
 *
 * @param partition null if the partition is chosen by key or round-robin
 * @param key null if the event has none; an empty key is a key
 * @param value null for a tombstone
 * @param timestampMs the event's own time, or {@link #NO_TIMESTAMP} for the time of the request
 * @param id the name by which a repetition is recognized; null if there is none. See {@link
 *     #withId}
 * @param delayMs the time for which queues hold the event back, up to {@link #MAX_DELAY_MS}
 */
public record Event(
    @Nullable Integer partition,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers,
    long timestampMs,
    @Nullable String id,
    long delayMs) {
  /** The longest delay: 30 days. */
  public static final long MAX_DELAY_MS = 30 * 86_400_000L;

  /** The timestamp of an event without a time of its own. */
  public static final long NO_TIMESTAMP = Long.MIN_VALUE;

  /** The size of the longest id, in UTF-8. */
  public static final int MAX_ID_BYTES = 256;

  /**
   * The approximate memory that an id adds to an event on its way: header, fingerprint and look-up.
   */
  public static final int ID_HEAP_BYTES = 480;

  private static final String ID_HEADER = "ottla-id";

  /** Creates an event without an id and a delay. */
  public Event(
      @Nullable Integer partition,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers,
      long timestampMs) {
    this(partition, key, value, headers, timestampMs, null, 0);
  }

  /** Returns this event with an id, which readers see as its only header {@code ottla-id}. */
  public Event withId(String newId) {
    List<Header> all = new ArrayList<>(headers);
    all.removeIf(header -> header.name().equals(ID_HEADER));
    all.add(new Header(ID_HEADER, newId.getBytes(StandardCharsets.UTF_8)));
    return new Event(partition, key, value, List.copyOf(all), timestampMs, newId, delayMs);
  }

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
