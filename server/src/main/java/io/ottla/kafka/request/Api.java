package io.ottla.kafka.request;

import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The definition of a supported Kafka API: its versions, request size limit and handler. Immutable.
 *
 * @param <T> the generated request class, which must match {@code key}
 * @param minVersion the lowest supported version, inclusive
 * @param maxVersion the highest supported version, inclusive
 * @param maxFrameBytes the maximum request size
 */
public record Api<T extends ApiMessage>(
    ApiKeys key, short minVersion, short maxVersion, int maxFrameBytes, Handler<T> handler) {
  /** Size limit in bytes for requests without records or group metadata. */
  public static final int SMALL_REQUEST_BYTES = 1 << 20;

  /** Size limit in bytes for requests with group metadata or many topics. */
  public static final int MEDIUM_REQUEST_BYTES = 4 << 20;

  /** Size limit in bytes for requests with records. */
  public static final int LARGE_REQUEST_BYTES = 16 << 20;

  /** Validates that the generated classes support the version range. */
  public Api {
    if (minVersion > maxVersion
        || minVersion < key.oldestVersion()
        || maxVersion > key.latestVersion(true)) {
      throw new IllegalArgumentException(
          "%s does not support versions %d to %d".formatted(key, minVersion, maxVersion));
    }
  }

  /** Defines an API. */
  public static <T extends ApiMessage> Api<T> of(
      ApiKeys key, int minVersion, int maxVersion, int maxFrameBytes, Handler<T> handler) {
    return new Api<>(key, (short) minVersion, (short) maxVersion, maxFrameBytes, handler);
  }

  /**
   * Defines a read-only API with the {@link #SMALL_REQUEST_BYTES} size limit. A paused or
   * partitioned leader could return stale data, so leadership is confirmed before the handler runs.
   * If that fails, the connection is closed.
   */
  public static <T extends ApiMessage> Api<T> ofRead(
      ApiKeys key, int minVersion, int maxVersion, Handler<T> handler) {
    return of(
        key,
        minVersion,
        maxVersion,
        SMALL_REQUEST_BYTES,
        call ->
            call.broker().cluster().confirmLeaders(Duration.ZERO)
                ? handler.handle(call)
                : new Response.Close("this node cannot confirm its leadership"));
  }
}
