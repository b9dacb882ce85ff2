package io.ottla.cluster.append;

import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An event to append. Its buffers are not copied and must not be modified until the append
 * completes.
 *
 * @param partition the target partition, or null to choose by key or round-robin
 * @param key the key, or null for none; an empty key is distinct from null
 * @param value the value, or null for a tombstone
 * @param timestampMs the timestamp in epoch milliseconds, or {@link #NO_TIMESTAMP} to use the
 *     request time
 * @param id the deduplication id, or null for none; see {@link #withId}
 * @param delayMs how long queues delay delivery of the event, up to {@link #MAX_DELAY_MS}. If
 *     positive, it overrides a {@link DueTime} in the headers; see {@link #resolveDelay}
 * @param traceHeaderCount how many of the last headers describe the request instead of the event,
 *     and so may differ in a retry
 * @param schemaId the schema that the producer has chosen for the value, or {@link #NO_SCHEMA}
 * @param unencodedValue the JSON from which the server encoded the value, or null if it did not
 * @param isValueOmitted whether the value is null because the producer left it out, rather than
 *     because it asked for a tombstone
 */
public record Event(
    @Nullable Integer partition,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers,
    long timestampMs,
    @Nullable String id,
    long delayMs,
    int traceHeaderCount,
    int schemaId,
    @Nullable ByteBuffer unencodedValue,
    boolean isValueOmitted) {
  /** Indicates that the producer did not choose a schema. */
  public static final int NO_SCHEMA = 0;

  /** The maximum delay: 30 days. */
  public static final long MAX_DELAY_MS = 30 * 86_400_000L;

  /** Indicates that the producer did not set a timestamp. */
  public static final long NO_TIMESTAMP = Long.MIN_VALUE;

  /** The maximum length of an id, in UTF-8 bytes. */
  public static final int MAX_ID_BYTES = 256;

  /**
   * The approximate heap overhead of an id while its event is in flight: header, fingerprint and
   * lookup.
   */
  public static final int ID_HEAP_BYTES = 480;

  /** The header in which a record stores its id, in UTF-8. */
  public static final String ID_HEADER = "ottla-id";

  /** The approximate heap size of a copy of the event and of another buffer. */
  private static final int ENCODING_OVERHEAD_BYTES = 128;

  /** Creates an event without headers from its request. */
  public Event(
      @Nullable Integer partition,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers,
      long timestampMs,
      @Nullable String id,
      long delayMs) {
    this(partition, key, value, headers, timestampMs, id, delayMs, 0, NO_SCHEMA, null, false);
  }

  /** Creates an event with no id and no delay. */
  public Event(
      @Nullable Integer partition,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers,
      long timestampMs) {
    this(partition, key, value, headers, timestampMs, null, 0);
  }

  /**
   * Returns a copy with the given deduplication id. Consumers see the id in the {@code ottla-id}
   * header, which replaces any existing headers of that name.
   */
  public Event withId(String newId) {
    List<Header> newHeaders = new ArrayList<>(headers);
    newHeaders.removeIf(header -> header.name().equals(ID_HEADER));
    newHeaders.add(new Header(ID_HEADER, newId.getBytes(StandardCharsets.UTF_8)));
    return new Event(
        partition,
        key,
        value,
        List.copyOf(newHeaders),
        timestampMs,
        newId,
        delayMs,
        0,
        schemaId,
        unencodedValue,
        isValueOmitted);
  }

  /**
   * Returns a copy with tracing headers from its request. This must be the last change before the
   * event is published.
   */
  public Event withTraceHeaders(List<Header> traceHeaders) {
    List<Header> newHeaders = new ArrayList<>(headers);
    newHeaders.addAll(traceHeaders);
    return new Event(
        partition,
        key,
        value,
        List.copyOf(newHeaders),
        timestampMs,
        id,
        delayMs,
        traceHeaders.size(),
        schemaId,
        unencodedValue,
        isValueOmitted);
  }

  /** Returns this event with the given schema id, which may be {@link #NO_SCHEMA}. */
  public Event withSchemaId(int newSchemaId) {
    return newSchemaId == schemaId
        ? this
        : new Event(
            partition,
            key,
            value,
            headers,
            timestampMs,
            id,
            delayMs,
            traceHeaderCount,
            newSchemaId,
            unencodedValue,
            isValueOmitted);
  }

  /** Returns a copy for the given partition, or for null to choose by key or round-robin. */
  public Event withPartition(@Nullable Integer newPartition) {
    return new Event(
        newPartition,
        key,
        value,
        headers,
        timestampMs,
        id,
        delayMs,
        traceHeaderCount,
        schemaId,
        unencodedValue,
        isValueOmitted);
  }

  /** Returns a copy whose producer has left out the value. */
  public Event withValueOmitted() {
    return new Event(
        partition,
        key,
        null,
        headers,
        timestampMs,
        id,
        delayMs,
        traceHeaderCount,
        schemaId,
        null,
        true);
  }

  /** Returns a copy that stores the given encoding of its value. */
  public Event withEncodedValue(ByteBuffer encoded) {
    return new Event(
        partition,
        key,
        encoded,
        headers,
        timestampMs,
        id,
        delayMs,
        traceHeaderCount,
        schemaId,
        value,
        isValueOmitted);
  }

  /** Returns the value that a retry must repeat. A newer schema may encode it differently. */
  public @Nullable ByteBuffer submittedValue() {
    return unencodedValue == null ? value : unencodedValue;
  }

  /** Returns the heap memory that {@link #withEncodedValue} has added, in bytes. */
  public int encodedHeapBytes() {
    return unencodedValue == null || value == null
        ? 0
        : ENCODING_OVERHEAD_BYTES + value.remaining();
  }

  /**
   * Returns the headers that a retry must repeat, which exclude those of {@link #withTraceHeaders}.
   */
  public List<Header> ownHeaders() {
    return traceHeaderCount == 0 ? headers : headers.subList(0, headers.size() - traceHeaderCount);
  }

  /** Returns this event with its delay, if any, converted to a {@link DueTime} header. */
  Event resolveDelay(long nowMs) {
    return delayMs == 0
        ? this
        : new Event(
            partition, key, value, DueTime.set(headers, nowMs + delayMs), timestampMs, id, 0);
  }

  /**
   * Returns the total size of key, value and headers in bytes, including the header for a delay.
   */
  public long sizeBytes() {
    long bytes = key == null ? 0 : key.remaining();
    bytes += value == null ? 0 : value.remaining();
    bytes += delayMs == 0 ? 0 : DueTime.HEADER_BYTES;
    for (int i = 0; i < headers.size(); i++) {
      Header header = headers.get(i);
      bytes += header.name().getBytes(StandardCharsets.UTF_8).length;
      bytes += header.value() == null ? 0 : header.value().length;
    }
    return bytes;
  }
}
