package io.ottla.service.monitoring;

import java.util.List;

/**
 * The space that one data directory takes, and that its disk has. Sizes are those of the files, and
 * count every replica in the directory. Immutable. Serialized in the response to {@code GET
 * /disks}, so the component names are public API.
 *
 * @param reserveBytes the free space below which new events are rejected
 * @param eventBytes the local segments of all topics, with the event ids and idempotency keys, but
 *     without the offset indexes of running brokers
 * @param otherBytes catalogs, key indexes, ballast, caches, staged copies, quarantined directories
 *     and the controller quorum
 * @param largestTopics up to {@link #MAX_TOPICS} topics of the running brokers, the largest first
 */
public record DiskUsage(
    int node,
    String directory,
    long totalBytes,
    long freeBytes,
    long reserveBytes,
    long eventBytes,
    long journalBytes,
    long checkpointBytes,
    long otherBytes,
    List<TopicUsage> largestTopics) {
  /** The maximum length of {@link #largestTopics}. */
  public static final int MAX_TOPICS = 20;

  /**
   * The segments and event ids of one topic in the directory.
   *
   * @param canDeleteEvents false if the topic is internal, or is only compacted
   */
  public record TopicUsage(String cluster, String name, long sizeBytes, boolean canDeleteEvents) {}
}
