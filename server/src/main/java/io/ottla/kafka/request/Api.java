package io.ottla.kafka.request;

import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A row of the table of APIs. Immutable.
 *
 * @param <T> the generated class of the requests, which {@code key} has to belong to
 * @param lowest the lowest version that is answered
 * @param highest the highest version that is answered
 * @param maxFrameBytes the size of the largest request
 */
public record Api<T extends ApiMessage>(
    ApiKeys key, short lowest, short highest, int maxFrameBytes, Handler<T> handler) {
  /** The size of the largest request that has neither records nor data of groups. */
  public static final int SMALL = 1 << 20;

  /** The size of the largest request with data of groups or many topics. */
  public static final int MEDIUM = 4 << 20;

  /** The size of the largest request with records. */
  public static final int LARGE = 16 << 20;

  /** Checks that the versions are ones that the generated classes know. */
  public Api {
    if (lowest > highest || lowest < key.oldestVersion() || highest > key.latestVersion(true)) {
      throw new IllegalArgumentException(
          "%s has no versions %d to %d".formatted(key, lowest, highest));
    }
  }

  /** Creates a row. */
  public static <T extends ApiMessage> Api<T> of(
      ApiKeys key, int lowest, int highest, int maxFrameBytes, Handler<T> handler) {
    return new Api<>(key, (short) lowest, (short) highest, maxFrameBytes, handler);
  }

  /**
   * Creates the row of a small request whose answer tells what is there, and commits nothing. A
   * leader that was paused or cut off would answer from the past, so it has to prove its lead
   * first.
   */
  public static <T extends ApiMessage> Api<T> ofRead(
      ApiKeys key, int lowest, int highest, Handler<T> handler) {
    return of(
        key,
        lowest,
        highest,
        SMALL,
        call ->
            call.seat().cluster().confirmLeaders(Duration.ZERO)
                ? handler.handle(call)
                : new Response.Close("this node cannot prove that it still leads"));
  }
}
