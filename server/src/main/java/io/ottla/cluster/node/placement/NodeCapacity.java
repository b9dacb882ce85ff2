package io.ottla.cluster.node.placement;

import io.ottla.platform.disk.DiskSpace;

/**
 * The resources that a node has for brokers. Immutable.
 *
 * @param zone failure domain; nodes in the same zone may fail together
 * @param totalBytes size of the node's fullest disk, excluding reserved blocks
 * @param usableBytes free space on that disk, including that of cancelled copies, which are deleted
 *     on demand
 * @param reserveBytes the free space below which that disk accepts neither events nor copies
 * @param maxBrokers the number of brokers that the node has memory for
 * @param maxBrokersForState the number of brokers, at most {@code maxBrokers}, above which the node
 *     would lower a state limit below its current usage
 */
public record NodeCapacity(
    String zone,
    long totalBytes,
    long usableBytes,
    long reserveBytes,
    int maxBrokers,
    int maxBrokersForState) {
  /** Placeholder for a node that has not reported its capacity. */
  public static final NodeCapacity UNKNOWN = new NodeCapacity("", 1, 1, 0, 0, 0);

  /** The fraction of a disk that may be in use after it has received a broker. */
  static final double MAX_TARGET_DISK_USAGE = 0.80;

  /** A copy stops before the chunk that would cross the reserve, so slightly above it. */
  private static final long RESERVE_MARGIN_BYTES = 4 << 20;

  /** Returns whether a disk has enough free space to be the target of a broker's move. */
  public static boolean acceptsBrokers(DiskSpace space, long reserveBytes) {
    NodeCapacity disk =
        new NodeCapacity("", space.capacityBytes(), space.usableBytes(), reserveBytes, 0, 0);
    return disk.missingBytes(0, MAX_TARGET_DISK_USAGE) == 0;
  }

  /** Returns the fraction of the disk that is in use. */
  double diskUsage() {
    return 1 - (double) usableBytes / (double) Math.max(1, totalBytes);
  }

  /** Returns whether the disk is known to be at its reserve. */
  boolean isShortOfSpace() {
    return !equals(UNKNOWN) && missingBytes(0, 1) > 0;
  }

  /**
   * Returns how many bytes must be freed before the disk can take more data and keep its reserve.
   *
   * @param maxUsage the fraction of the disk that may be in use afterwards
   */
  long missingBytes(long additionalBytes, double maxUsage) {
    long minFreeBytes =
        Math.max(
            reserveBytes + RESERVE_MARGIN_BYTES, (long) ((1 - maxUsage) * (double) totalBytes));
    return Math.max(0, minFreeBytes + additionalBytes - usableBytes);
  }
}
