package io.ottla.cluster.api;

import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.List;

/** Reads the log end offsets of a topic from its leaders. Stateless. */
public final class EndOffsets {
  private EndOffsets() {}

  /**
   * Returns the end offset (exclusive) of each partition that the topic has now. They cover every
   * append that was acknowledged before this call. Blocks.
   *
   * @return {@code NO_LEADER} if a partition is unavailable
   */
  public static ServiceResult<List<Long>> of(ServingCluster cluster, Topic topic) {
    long startNanos = System.nanoTime();
    List<Long> endOffsets = new ArrayList<>();
    for (int group : cluster.view().topic(topic.id()).orElse(topic).groupOfPartition()) {
      int partition = endOffsets.size();
      var offsets =
          cluster
              .dataGroup(group)
              .leaderReader(startNanos)
              .flatMap(reader -> reader.offsets(topic.id(), partition));
      if (offsets.isEmpty()) {
        return DataGroup.noLeader(group);
      }
      endOffsets.add(offsets.get().logEndOffset());
    }
    return ServiceResult.ok(endOffsets);
  }
}
