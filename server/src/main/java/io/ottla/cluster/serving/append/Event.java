package io.ottla.cluster.serving.append;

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
 * @param encoding how the key and the value are to be encoded with schemas, or were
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
    Encoding encoding,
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
  private static final int ENCODING_OVERHEAD_BYTES = 160;

  /**
   * What the producer has said about schemas, and what the server has replaced by its encoding.
   * Immutable.
   *
   * @param keySchemaId the schema that the producer has chosen for the key, or {@link #NO_SCHEMA}
   * @param schemaId likewise for the value
   * @param isKeyJson whether the submitted key is JSON other than a string, which needs a schema
   * @param unencodedKey the submitted key, or null if the server has not encoded it
   * @param unencodedValue likewise for the value
   */
  public record Encoding(
      int keySchemaId,
      int schemaId,
      boolean isKeyJson,
      @Nullable ByteBuffer unencodedKey,
      @Nullable ByteBuffer unencodedValue) {
    /** The encoding of an event that says nothing about schemas. */
    public static final Encoding NONE = new Encoding(NO_SCHEMA, NO_SCHEMA, false, null, null);

    private static final Encoding JSON_KEY = new Encoding(NO_SCHEMA, NO_SCHEMA, true, null, null);

    /** Returns what a producer has asked for. */
    public static Encoding of(int keySchemaId, int schemaId, boolean isKeyJson) {
      if (keySchemaId == NO_SCHEMA && schemaId == NO_SCHEMA) {
        return isKeyJson ? JSON_KEY : NONE;
      }
      return new Encoding(keySchemaId, schemaId, isKeyJson, null, null);
    }

    /** Returns whether the key needs a schema, whatever the topic's settings are. */
    public boolean requiresKeySchema() {
      return keySchemaId != NO_SCHEMA || isKeyJson;
    }

    /** Returns whether the key or the value needs a schema, whatever the topic's settings are. */
    public boolean requiresSchema() {
      return schemaId != NO_SCHEMA || requiresKeySchema();
    }
  }

  /** Creates an event without headers from its request. */
  public Event(
      @Nullable Integer partition,
      @Nullable ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers,
      long timestampMs,
      @Nullable String id,
      long delayMs) {
    this(partition, key, value, headers, timestampMs, id, delayMs, 0, Encoding.NONE, false);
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
        encoding,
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
        encoding,
        isValueOmitted);
  }

  /** Returns this event with the given encoding. */
  public Event withEncoding(Encoding newEncoding) {
    return newEncoding.equals(encoding) ? this : with(key, value, newEncoding);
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
        encoding,
        isValueOmitted);
  }

  /** Returns a copy whose producer has left out the value. */
  public Event withValueOmitted() {
    return new Event(
        partition, key, null, headers, timestampMs, id, delayMs, traceHeaderCount, encoding, true);
  }

  /** Returns a copy that stores the given encoding of its key. */
  public Event withEncodedKey(ByteBuffer encoded) {
    return with(
        encoded,
        value,
        new Encoding(
            encoding.keySchemaId(),
            encoding.schemaId(),
            encoding.isKeyJson(),
            key,
            encoding.unencodedValue()));
  }

  /** Returns a copy that stores the given encoding of its value. */
  public Event withEncodedValue(ByteBuffer encoded) {
    return with(
        key,
        encoded,
        new Encoding(
            encoding.keySchemaId(),
            encoding.schemaId(),
            encoding.isKeyJson(),
            encoding.unencodedKey(),
            value));
  }

  private Event with(
      @Nullable ByteBuffer newKey, @Nullable ByteBuffer newValue, Encoding newEncoding) {
    return new Event(
        partition,
        newKey,
        newValue,
        headers,
        timestampMs,
        id,
        delayMs,
        traceHeaderCount,
        newEncoding,
        isValueOmitted);
  }

  /** Returns the key that a retry must repeat. A newer schema may encode it differently. */
  public @Nullable ByteBuffer submittedKey() {
    return encoding.unencodedKey() == null ? key : encoding.unencodedKey();
  }

  /** Like {@link #submittedKey}, for the value. */
  public @Nullable ByteBuffer submittedValue() {
    return encoding.unencodedValue() == null ? value : encoding.unencodedValue();
  }

  /**
   * Returns the heap memory that {@link #withEncodedKey} and {@link #withEncodedValue} have added,
   * in bytes.
   */
  public int encodedHeapBytes() {
    return encodedHeapBytes(encoding.unencodedKey(), key)
        + encodedHeapBytes(encoding.unencodedValue(), value);
  }

  private static int encodedHeapBytes(
      @Nullable ByteBuffer unencoded, @Nullable ByteBuffer encoded) {
    return unencoded == null || encoded == null ? 0 : ENCODING_OVERHEAD_BYTES + encoded.remaining();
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

  /** Returns the id in the headers of a stored record in UTF-8, or null if it has none. */
  public static byte @Nullable [] storedId(List<Header> headers) {
    for (Header header : headers.reversed()) {
      if (header.name().equals(ID_HEADER)) {
        return header.value();
      }
    }
    return null;
  }
}
