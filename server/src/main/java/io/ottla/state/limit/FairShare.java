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
}
