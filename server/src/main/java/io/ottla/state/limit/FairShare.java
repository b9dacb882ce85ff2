package io.ottla.state.limit;

/**
 * Shares a limit among holders that are not known in advance. Stateless.
 *
 * <p>A holder may grow as long as its usage is at most {@value #ALPHA} times the space that then
 * remains free. A single holder can therefore use 8/9 of the limit, a second one 8/9 of the rest,
 * and so on. Space that is released goes to the small holders first. See Choudhury and Hahne,
 * "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches" (1998).
 */
public final class FairShare {
  private static final int ALPHA = 8;

  /** The reserve is half of the space that a single holder leaves free. */
  private static final int RESERVE_DIVISOR = 2 * (ALPHA + 1);

  private FairShare() {}

  /**
   * Returns the amount by which a holder may grow, which is at least 0.
   *
   * @param held the holder's current usage
   * @param used the current usage of all holders, including this one; may exceed the limit
   */
  public static long available(long held, long used, long limit) {
    // Solves held + growth <= ALPHA * (limit - used - growth).
    return Math.max(0, (ALPHA * (limit - used) - held) / (ALPHA + 1));
  }

  /** Returns whether a holder has reached its share, or is about to. One alone does at 7/8. */
  static boolean isNearlyExhausted(long held, long used, long limit) {
    return held > (ALPHA - 1) * (limit - used);
  }

  /**
   * Like {@link #available}, for holders of which one client may control many. The last 1/18 of the
   * limit is reserved for the holders that use less than an equal share of that reserve, so no
   * combination of holders can lock out another.
   *
   * @param maxHolders an upper bound on the number of holders
   */
  public static long availableWithReserve(long held, long used, long limit, int maxHolders) {
    long reserve = limit / RESERVE_DIVISOR;
    long shared = Math.min(available(held, used, limit), limit - reserve - used);
    long guaranteed = Math.min(reserve / Math.max(1, maxHolders) - held, limit - used);
    return Math.max(0, Math.max(shared, guaranteed));
  }
}
