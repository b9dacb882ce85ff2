package io.ottla.kafka.request;

import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.result.ErrorCode;
import java.time.Duration;
import java.util.function.Function;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * The definition of a supported Kafka API: its versions and handler. Immutable.
 *
 * @param <T> the generated request class, which must match {@code key}
 * @param minVersion the lowest supported version, inclusive
 * @param maxVersion the highest supported version, inclusive
 * @param errors maps the code of a rejection that the handler throws to the response's error
 */
public record Api<T extends ApiMessage>(
    ApiKeys key,
    short minVersion,
    short maxVersion,
    Handler<T> handler,
    Function<ErrorCode, Errors> errors) {
  private static final int MAX_CONCURRENT_LISTINGS = 4;
  private static final Duration LISTING_TIMEOUT = Duration.ofSeconds(30);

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
      ApiKeys key, int minVersion, int maxVersion, Handler<T> handler) {
    return new Api<>(key, (short) minVersion, (short) maxVersion, handler, ErrorCodes::of);
  }

  /** Returns a copy that maps rejections differently from {@link ErrorCodes#of}. */
  public Api<T> withErrors(Function<ErrorCode, Errors> mapping) {
    return new Api<>(key, minVersion, maxVersion, handler, mapping);
  }

  /**
   * Defines a read-only API. A paused or partitioned leader could return stale data, so leadership
   * is confirmed before the handler runs. If that fails, the connection is closed.
   */
  public static <T extends ApiMessage> Api<T> ofRead(
      ApiKeys key, int minVersion, int maxVersion, Handler<T> handler) {
    return of(
        key,
        minVersion,
        maxVersion,
        call ->
            call.broker().cluster().confirmLeaders(Duration.ZERO)
                ? handler.handle(call)
                : new Response.Close("this node cannot confirm its leadership"));
  }

  /**
   * Like {@link #ofRead}, for an API that gathers the server's data before it can reserve memory
   * for the response. Few of its requests are handled at a time.
   */
  public static <T extends ApiMessage> Api<T> ofListing(
      ApiKeys key, int minVersion, int maxVersion, Handler<T> handler) {
    return ofRead(key, minVersion, maxVersion, withPermits(handler));
  }

  /**
   * Returns a handler that handles four requests at a time, for which owners take turns. It closes
   * the connection of a request that has waited for 30 seconds.
   */
  public static <T extends ApiMessage> Handler<T> withPermits(Handler<T> handler) {
    var permits = new FairPermits(MAX_CONCURRENT_LISTINGS);
    return call -> {
      try (var permit = permits.tryAcquire(LISTING_TIMEOUT).orElse(null)) {
        return permit == null
            ? new Response.Close("too many requests of this API are waiting")
            : handler.handle(call);
      }
    };
  }
}
