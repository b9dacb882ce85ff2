package io.ottla.service.produce;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderQuery.SequenceLookup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.SequenceDedupToken.Partitioning;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.producer.SequenceProgress;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Finds out how an earlier attempt with the same producer sequence was partitioned. Sequences are
 * deduplicated per partition, so a retry must use the same partitions even if the topic has more by
 * now. Each partition is fenced before the lookup, so that a delayed attempt cannot append the
 * sequence there afterwards. Immutable.
 *
 * @param deadlineNanos the request's deadline, on the {@link System#nanoTime} scale
 */
record RetryPartitioning(
    TopicRef topicRef, ProducerKey producer, long sequence, long deadlineNanos) {
  /**
   * Returns the partitioning for a request whose events are all known. Only the partitions that an
   * earlier partition count gives them are checked, and none if it gives them the present ones.
   *
   * @param assign returns the partition of each event for a partition count
   */
  Partitioning forBatch(IntFunction<int[]> assign) {
    int[] present = assign.apply(topicRef.topic().partitions());
    return findIn(
        earlierCounts()
            .mapToObj(assign)
            .filter(earlier -> !Arrays.equals(earlier, present))
            .flatMapToInt(Arrays::stream)
            .distinct());
  }

  /** Returns the partitioning for an upload, which may have used any of the earlier partitions. */
  Partitioning forUpload() {
    return findIn(IntStream.range(0, earlierCounts().max().orElse(0)));
  }

  private IntStream earlierCounts() {
    long sinceMs = topicRef.cluster().clock().millis() - IdWindow.MAX_AGE_MS;
    return topicRef.topic().partitionCountsAfter(sinceMs).stream()
        .skip(1)
        .limit(Topic.MAX_EXPANSIONS)
        .mapToInt(Integer::intValue);
  }

  /**
   * Returns the count that one of the partitions has recorded for the sequence, or else the present
   * one. Fails with {@code NO_LEADER} if a partition cannot be checked.
   */
  private Partitioning findIn(IntStream partitions) {
    int presentCount = topicRef.topic().partitions();
    for (int partition : partitions.toArray()) {
      if (System.nanoTime() - deadlineNanos >= 0) {
        throw unavailable(partition);
      }
      Optional<SequenceProgress> found =
          LeaderRetry.call(topicRef.cluster(), () -> find(partition));
      if (found.isPresent()) {
        if (found.get().partitionCount() > presentCount) {
          throw unavailable(partition); // this node has not seen the newest partitions
        }
        return new Partitioning(found.get().partitionCount(), /* isRecorded= */ true);
      }
    }
    return new Partitioning(presentCount, /* isRecorded= */ false);
  }

  private Optional<SequenceProgress> find(int partition) {
    Topic topic = topicRef.topic();
    var query =
        new LeaderQuery.FindSequence(new PartitionId(topic.id(), partition), producer, sequence);
    DataGroup group = topicRef.cluster().dataGroup(topic, partition);
    try {
      SequenceLookup found = group.queryLeader(query);
      if (!isFenced(found)) {
        group.execute(
            List.of(
                new DataCommand.FencePartitionCount(topic.id(), partition, topic.partitions())));
        found = group.queryLeader(query);
      }
      if (!isFenced(found)) {
        throw unavailable(partition);
      }
      return found.progress();
    } catch (ServiceException e) {
      throw e.error().notAppended().exception();
    }
  }

  private boolean isFenced(SequenceLookup found) {
    return found.fence() >= topicRef.topic().partitions();
  }

  private static ServiceException unavailable(int partition) {
    return ServiceError.of(
            ErrorCode.NO_LEADER,
            "partition "
                + partition
                + " is unavailable, and may have this sequence from before partitions were"
                + " added")
        .retrySoon()
        .notAppended()
        .exception();
  }
}
