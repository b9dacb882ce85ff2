package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Utf8;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The topic and fetch limits of an {@link OttlaReader} call. Immutable.
 *
 * @param cluster the cluster name; null to let the server choose
 * @param topic the topic name
 * @param maxEvents the maximum number of events, 1 to 100,000
 * @param maxBytes the maximum total size of the events, up to 16 MiB; the first event is returned
 *     even if it is larger
 * @param maxWait how long to wait if no event is available, up to one minute
 * @param filter a CEL expression, as described in {@code docs/events/filters.md}; null for all
 *     events
 * @param raw whether values with a schema id are returned as stored, instead of as JSON
 * @param key the only key to read, as text; or null. See {@link #withKey(String)}
 * @param keyBase64 the only key to read, in Base64; or null. See {@link #withKey(byte[])}
 * @param newestFirst whether to read a key's events backwards
 * @param since the lowest timestamp, inclusive; or null. See {@link #withTimeRange}
 * @param until the exclusive end of the timestamps; null for an unbounded read
 * @param json whether each record must have its {@link ConsumerRecord#json}
 */
@Experimental
public record ReadRequest(
    @Nullable String cluster,
    String topic,
    int maxEvents,
    int maxBytes,
    Duration maxWait,
    @Nullable String filter,
    boolean raw,
    @Nullable String key,
    @Nullable String keyBase64,
    boolean newestFirst,
    @Nullable Instant since,
    @Nullable Instant until,
    boolean json) {

  /**
   * Creates a request without a filter.
   *
   * @param cluster the cluster name, or null
   * @param topic the topic name
   * @param maxEvents the maximum number of events
   * @param maxBytes the maximum total size of the events
   * @param maxWait how long to wait if no event is available
   */
  public ReadRequest(
      @Nullable String cluster, String topic, int maxEvents, int maxBytes, Duration maxWait) {
    this(
        cluster, topic, maxEvents, maxBytes, maxWait, null, false, null, null, false, null, null,
        false);
  }

  /**
   * {@return a copy of this request with a different filter}
   *
   * @param newFilter a CEL expression; null for all events
   */
  public ReadRequest withFilter(@Nullable String newFilter) {
    return with(copy -> copy.filter = newFilter);
  }

  /**
   * {@return a copy of this request with another size of a page}
   *
   * @param newMaxEvents the maximum number of events, 1 to 100,000
   */
  public ReadRequest withMaxEvents(int newMaxEvents) {
    return with(copy -> copy.maxEvents = newMaxEvents);
  }

  /**
   * {@return a copy of this request with a different long-poll timeout}
   *
   * @param newMaxWait how long to wait if no event is available
   */
  public ReadRequest withMaxWait(Duration newMaxWait) {
    return with(copy -> copy.maxWait = newMaxWait);
  }

  /**
   * {@return a copy of this request that does or does not decode values}
   *
   * @param isRaw true for the stored bytes
   */
  public ReadRequest withRaw(boolean isRaw) {
    return with(copy -> copy.raw = isRaw);
  }

  /**
   * {@return a copy of this request that reads only one key's events, through an index} Only {@link
   * OttlaReader#readTopic} supports it.
   *
   * @param storedKey the key as it was published, or its stored bytes if it has a schema; not empty
   */
  public ReadRequest withKey(byte[] storedKey) {
    return with(copy -> {
      copy.key = null;
      copy.keyBase64 = Base64.getEncoder().encodeToString(storedKey);
    });
  }

  /**
   * {@return a copy of this request that reads only the events of a text key} A topic that encodes
   * its keys with a schema rejects it, and needs {@link #withKey(byte[])}.
   *
   * @param textKey the key, which is encoded in UTF-8; not empty
   * @throws IllegalArgumentException if it has an unpaired surrogate
   */
  public ReadRequest withKey(String textKey) {
    return with(copy -> {
      copy.key = Utf8.requireEncodable(textKey);
      copy.keyBase64 = null;
    });
  }

  /**
   * {@return a copy of this request with a different order} Reading backwards requires a key, a
   * {@code maxWait} of zero, and {@code latest} or a time as the start.
   *
   * @param isNewestFirst true to read backwards
   */
  public ReadRequest withNewestFirst(boolean isNewestFirst) {
    return with(copy -> copy.newestFirst = isNewestFirst);
  }

  /**
   * {@return a copy of this request that reads only the existing events with timestamps in a range,
   * even if they are out of order} The server scans to the end of the log for them. A group does
   * not support it.
   *
   * @param newSince the lowest timestamp, inclusive, which also replaces the call's {@code from};
   *     null for no lower bound, unless {@code from} is a time
   * @param newUntil the exclusive end. Both are truncated to milliseconds
   */
  public ReadRequest withTimeRange(@Nullable Instant newSince, Instant newUntil) {
    return with(copy -> {
      copy.since = newSince;
      copy.until = newUntil;
    });
  }

  /**
   * {@return a copy of this request that does or does not ask for the JSON of each event}
   *
   * @param needsJson true for {@link ConsumerRecord#json}, which makes the read several times
   *     slower
   */
  public ReadRequest withJson(boolean needsJson) {
    return with(copy -> copy.json = needsJson);
  }

  private ReadRequest with(Consumer<Options> change) {
    Options copy = new Options(this);
    change.accept(copy);
    return new ReadRequest(
        cluster,
        topic,
        copy.maxEvents,
        maxBytes,
        copy.maxWait,
        copy.filter,
        copy.raw,
        copy.key,
        copy.keyBase64,
        copy.newestFirst,
        copy.since,
        copy.until,
        copy.json);
  }

  /** A mutable copy of the components that can be changed. */
  private static final class Options {
    int maxEvents;
    Duration maxWait;
    @Nullable String filter;
    boolean raw;
    @Nullable String key;
    @Nullable String keyBase64;
    boolean newestFirst;
    @Nullable Instant since;
    @Nullable Instant until;
    boolean json;

    Options(ReadRequest request) {
      maxEvents = request.maxEvents;
      maxWait = request.maxWait;
      filter = request.filter;
      raw = request.raw;
      key = request.key;
      keyBase64 = request.keyBase64;
      newestFirst = request.newestFirst;
      since = request.since;
      until = request.until;
      json = request.json;
    }
  }
}
