package io.ottla.cluster.api;

import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.segment.LeaderEpochCache.EpochEndOffset;
import java.util.ArrayList;
import java.util.List;

/** Reads the log end offsets of a topic from its leaders. Stateless. */
public final class EndOffsets {
  private EndOffsets() {}

  /**
   * Returns the end offset (exclusive) of each partition that the topic has now. They cover every
   * append that was acknowledged before this call. Blocks.
   *
   * @throws ServiceException {@code NO_LEADER} if a partition is unavailable
   */
  public static List<Long> of(ServingCluster cluster, Topic topic) {
    return withEpochs(cluster, topic).stream().map(EpochEndOffset::endOffset).toList();
  }

  /** Like {@link #of}, with a leader epoch that none of those appends exceeds. */
  public static List<EpochEndOffset> withEpochs(ServingCluster cluster, Topic topic) {
    long startNanos = System.nanoTime();
    List<EpochEndOffset> endOffsets = new ArrayList<>();
    for (int group : cluster.view().topic(topic.id()).orElse(topic).groupOfPartition()) {
      int partition = endOffsets.size();
      endOffsets.add(
          cluster
              .dataGroup(group)
              .leaderReader(startNanos)
              .flatMap(reader -> reader.endOfEpoch(topic.id(), partition, Integer.MAX_VALUE))
              .orElseThrow(() -> DataGroup.noLeader(group)));
    }
    return endOffsets;
  }
}
