package io.ottla.cluster.placement;

/**
 * The resources that a node has for brokers. Immutable.
 *
 * @param zone failure domain; nodes in the same zone may fail together
 * @param totalBytes size of the node's fullest disk, excluding reserved blocks
 * @param usableBytes free space on that disk
 * @param maxBrokers the number of brokers that the node has memory for
 * @param maxBrokersForState the number of brokers, at most {@code maxBrokers}, above which the node
 *     would lower a state limit below its current usage
 */
public record NodeCapacity(
    String zone, long totalBytes, long usableBytes, int maxBrokers, int maxBrokersForState) {
  /** Placeholder for a node that has not reported its capacity. */
  public static final NodeCapacity UNKNOWN = new NodeCapacity("", 1, 1, 0, 0);

  /** Returns the fraction of the disk that would be in use after adding this many bytes. */
  double diskUsageWith(long additionalBytes) {
    return 1 - ((double) usableBytes - (double) additionalBytes) / (double) Math.max(1, totalBytes);
  }
}
