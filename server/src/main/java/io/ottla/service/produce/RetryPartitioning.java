package io.ottla.service.produce;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderQuery.SequenceLookup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.produce.ProduceEvents.PartitionedEvents;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.producer.SequenceProgress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
   * Returns the newest candidate that matches everything stored under the sequence, or the newest
   * of all if none does. Fails with {@code NO_LEADER} if a partition cannot be checked.
   *
   * @param candidates the request's events under each recent partition count, newest first
   */
  ServiceResult<PartitionedEvents> select(List<PartitionedEvents> candidates) {
    Map<Integer, Mark> stored = new HashMap<>();
    for (int partition : partitionsToCheck(candidates)) {
      switch (findWithRetries(partition)) {
        case ServiceResult.Ok<Optional<SequenceProgress>>(var found) ->
            found.ifPresent(progress -> stored.put(partition, progress.mark()));
        case ServiceResult.Rejected<Optional<SequenceProgress>>(ServiceError error) -> {
          return ServiceResult.rejected(error);
        }
      }
    }
    return ServiceResult.ok(
        candidates.stream()
            .filter(candidate -> stored.isEmpty() || matches(candidate, stored))
            .findFirst()
            .orElse(candidates.getFirst()));
  }

  /** Returns the partitions of the candidates that differ from the newest. */
  private static int[] partitionsToCheck(List<PartitionedEvents> candidates) {
    int[] newest = candidates.getFirst().partitionByEvent();
    return candidates.stream()
        .filter(candidate -> !Arrays.equals(candidate.partitionByEvent(), newest))
        .flatMapToInt(candidate -> Arrays.stream(candidate.partitions()))
        .distinct()
        .toArray();
  }

  private boolean matches(PartitionedEvents candidate, Map<Integer, Mark> stored) {
    Mark[] marks = ProduceEvents.computeEndMarks(candidate, topicRef.topic().partitions());
    return stored.entrySet().stream()
        .allMatch(entry -> marks[entry.getKey()].equals(entry.getValue()));
  }

  private ServiceResult<Optional<SequenceProgress>> findWithRetries(int partition) {
    return System.nanoTime() - deadlineNanos < 0
        ? LeaderRetry.call(topicRef.cluster(), () -> find(partition))
        : unavailable(partition);
  }

  private ServiceResult<Optional<SequenceProgress>> find(int partition) {
    Topic topic = topicRef.topic();
    var query =
        new LeaderQuery.FindSequence(new PartitionId(topic.id(), partition), producer, sequence);
    DataGroup group = topicRef.cluster().dataGroup(topic, partition);
    ServiceResult<SequenceLookup> response = group.queryLeader(query);
    if (response.toOptional().filter(found -> !isFenced(found)).isPresent()) {
      var fence = new DataCommand.FencePartitionCount(topic.id(), partition, topic.partitions());
      response = group.execute(List.of(fence)).then(_ -> group.queryLeader(query));
    }
    return response
        .mapError(ServiceError::notAppended)
        .then(
            found -> isFenced(found) ? ServiceResult.ok(found.progress()) : unavailable(partition));
  }

  private boolean isFenced(SequenceLookup found) {
    return found.fence() >= topicRef.topic().partitions();
  }

  private static <T> ServiceResult<T> unavailable(int partition) {
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.NO_LEADER,
                "partition "
                    + partition
                    + " is unavailable, and may have this sequence from before partitions were"
                    + " added")
            .retrySoon()
            .notAppended());
  }
}
