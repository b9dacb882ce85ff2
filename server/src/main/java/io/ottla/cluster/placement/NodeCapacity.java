package io.ottla.cluster.placement;

/**
 * What a node offers to brokers. Immutable.
 *
 * @param zone nodes of one zone may fail together
 * @param totalBytes the size of its fullest disk without reserved blocks, and {@code usableBytes}
 *     what is free there
 * @param mostBrokers the brokers for which it has memory
 */
public record NodeCapacity(String zone, long totalBytes, long usableBytes, int mostBrokers) {
  /** The room of a node that has not said anything. */
  public static final NodeCapacity UNKNOWN = new NodeCapacity("", 1, 1, 0);

  /** Returns the part of the disk that is used with so many more bytes. */
  double usedWith(long bytes) {
    return 1 - ((double) usableBytes - (double) bytes) / (double) Math.max(1, totalBytes);
  }
}
