package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.FailureReports;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Records the events that consumers could not process in {@link FailureReports}, and skips them.
 * Thread-safe.
 */
public final class FailedEvents {
  /** The maximum length of an error, in code points. */
  public static final int MAX_ERROR_CHARS = 200;

  private final TopicResolver resolver;
  private final GroupCoordinators coordinators;
  private final CommitOffsets commits;

  /** The position of an event. Immutable. */
  public record EventPosition(String topic, int partition, long offset) {
    private ServiceResult<TopicPartition> partitionIn(Topic resolved) {
      return ConsumerLookup.validatePartition(resolved, partition)
          .<ServiceResult<TopicPartition>>map(ServiceResult::rejected)
          .orElseGet(() -> ServiceResult.ok(new TopicPartition(resolved.id(), partition)));
    }
  }

  /** Creates the service with a resolver that is restricted to what the principal may consume. */
  public FailedEvents(
      TopicResolver resolver, GroupCoordinators coordinators, CommitOffsets commits) {
    this.resolver = resolver;
    this.coordinators = coordinators;
    this.commits = commits;
  }

  /**
   * Records that a consumer has failed on an event of one of its partitions. Fails with {@code
   * NOT_BLOCKED} if its group has committed past the event.
   *
   * @param error at most {@link #MAX_ERROR_CHARS} code points
   * @param cursor that of the response which delivered the event. If present, the partition is
   *     first committed up to the event, so that no filtered or removed offsets remain before it
   */
  public ServiceResult<Done> report(
      long consumerId, EventPosition event, String error, Optional<String> cursor) {
    return new ConsumerLookup(resolver)
        .find(consumerId)
        .then(
            consumer ->
                consumer
                    .topic(event.topic)
                    .then(event::partitionIn)
                    .then(partition -> requireEvent(consumer.cluster(), partition, event.offset))
                    .then(partition -> commitUpTo(consumerId, event, cursor).map(_ -> partition))
                    .then(partition -> record(consumer, partition, event.offset, error)));
  }

  private static ServiceResult<TopicPartition> requireEvent(
      ServingCluster cluster, TopicPartition partition, long offset) {
    String name = CoordinatorErrors.describePartition(partition, cluster.view());
    Optional<LogBounds.Bounds> bounds =
        LeaderOffsets.awaitConfirmed(cluster, Set.of(partition)).of(partition);
    if (bounds.isEmpty()) {
      return ServiceResult.rejected(CoordinatorErrors.noLeader(name));
    }
    if (offset < bounds.get().startOffset()) {
      return notBlocked("offset %s of %s was deleted".formatted(offset, name));
    }
    return offset < bounds.get().endOffset()
        ? ServiceResult.ok(partition)
        : ServiceResult.rejected(
            ErrorCode.OFFSET_BEYOND_END, "%s has no event at offset %s".formatted(name, offset));
  }

  private ServiceResult<Done> commitUpTo(
      long consumerId, EventPosition event, Optional<String> cursor) {
    if (cursor.isEmpty()) {
      return ServiceResult.ok(Done.DONE);
    }
    var offset =
        new PartitionOffset(
            Optional.of(event.topic), event.partition, event.offset, Optional.empty());
    return commits
        .commit(new CommitRequest.PartOfResponse(consumerId, cursor.get(), List.of(offset)))
        .map(_ -> Done.DONE);
  }

  private ServiceResult<Done> record(
      ConsumerRef consumer, TopicPartition partition, long offset, String error) {
    ServingCluster cluster = consumer.cluster();
    String name = CoordinatorErrors.describePartition(partition, cluster.view());
    return readGroup(cluster, consumer.consumer().group())
        .then(
            group -> {
              if (group
                  .member(consumer.memberId())
                  .filter(member -> member.owned().containsKey(partition))
                  .isEmpty()) {
                return ServiceResult.rejected(
                    ErrorCode.NOT_ASSIGNED, name + " is not assigned to this consumer");
              }
              LogBounds bounds = LeaderOffsets.now(cluster);
              if (group
                  .offset(partition)
                  .filter(committed -> bounds.validatedOffset(partition, committed) > offset)
                  .isPresent()) {
                return notBlocked("the group is past offset %s of %s".formatted(offset, name));
              }
              coordinators
                  .runtimeFor(cluster, group.name())
                  .failures()
                  .add(group, partition, offset, error);
              return ServiceResult.ok(Done.DONE);
            });
  }

  /**
   * Commits past a reported event, even if the group has active members. Fails with {@code
   * NOT_BLOCKED} unless the event is reported and is at the offset from which the group continues.
   */
  public ServiceResult<CommitResult> skip(
      Optional<String> cluster, String group, EventPosition event) {
    var audit = AuditedOperation.begin(OperationType.OFFSET_RESET, group).in(cluster);
    audit.with("skipped", "%s-%s=%s".formatted(event.topic, event.partition, event.offset));
    return audit.end(
        resolver
            .topicForGroup(cluster, event.topic, Optional.of(group))
            .then(
                found -> {
                  audit.in(found.cluster().name());
                  return event
                      .partitionIn(found.topic())
                      .then(partition -> skip(found.cluster(), group, partition, event));
                }));
  }

  private ServiceResult<CommitResult> skip(
      ServingCluster cluster, String name, TopicPartition partition, EventPosition event) {
    Optional<ServiceError> forbidden = resolver.authorization().checkGroup(cluster, name);
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, name);
    return readGroup(cluster, name)
        .then(
            group -> {
              if (runtime
                  .failures()
                  .find(group, partition)
                  .filter(failure -> failure.offset() == event.offset)
                  .isEmpty()) {
                return notBlocked(
                    "the group has no reported failure of this event; it may be past it already");
              }
              LogBounds bounds = LeaderOffsets.awaitConfirmed(cluster, Set.of(partition));
              var next = new OffsetToCommit(event.topic, event.offset + 1, "");
              var skip = new GroupRequest.Skip(name, partition, next);
              return runtime
                  .decide(context -> context.http().skip(skip, bounds, context.nowMs()))
                  .map(granted -> CommitOffsets.committedOffsets(granted.value()))
                  .map(committed -> new CommitResult(OptionalLong.empty(), name, committed));
            });
  }

  private ServiceResult<Group> readGroup(ServingCluster cluster, String name) {
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, name);
    return LeaderRetry.call(
            cluster, () -> DescribeOffsets.readPositions(runtime, cluster, name, _ -> Set.of()))
        .map(CoordinatorRuntime.GroupPositions::group);
  }

  private static <T> ServiceResult<T> notBlocked(String detail) {
    return ServiceResult.rejected(ErrorCode.NOT_BLOCKED, detail);
  }
}
