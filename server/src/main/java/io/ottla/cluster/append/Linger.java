package io.ottla.cluster.append;

/**
 * The number of shares that a round waits for. A round costs about the same whatever its size, so a
 * few full rounds give the best throughput under load. A lone caller should not wait at all.
 *
 * <p>This class estimates the number of concurrent callers. Callers that a round has answered soon
 * send again; others have already queued. The next round waits for most of these callers, but never
 * longer than a few milliseconds. It waits for all if they are few, such as the five requests that
 * one of Kafka's producers has under way. Used only by the thread that sends the rounds.
 */
final class Linger {
  private static final double WEIGHT_OF_NEWEST = 0.25;
  private static final double SHARE_TO_WAIT_FOR = 0.75;

  /** Fewer callers than this may come by chance, each at its own time. Waiting would delay them. */
  private static final double LEAST_CROWD = 2.5;

  /** Of a larger crowd, some callers are always late. */
  private static final int MOST_TO_WAIT_FOR_ALL = 6;

  private double callers = 1;

  /**
   * Updates the estimate after a round is answered.
   *
   * @param answered the number of shares in the round
   * @param queued the number of shares that were queued during the round
   */
  void roundDone(int answered, int queued) {
    callers += WEIGHT_OF_NEWEST * (answered + queued - callers);
  }

  /** Returns the number of shares to wait for before the next round is sent. */
  int target() {
    int most = Math.max(1, (int) (callers * SHARE_TO_WAIT_FOR));
    int all = (int) Math.round(callers);
    return callers < LEAST_CROWD ? most : Math.max(most, Math.min(all, MOST_TO_WAIT_FOR_ALL));
  }
}
