package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.FailureReports;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply;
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
    private TopicPartition partitionIn(Topic resolved) {
      ConsumerLookup.validatePartition(resolved, partition);
      return new TopicPartition(resolved.id(), partition);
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
  public void report(long consumerId, EventPosition event, String error, Optional<String> cursor) {
    ConsumerRef consumer = new ConsumerLookup(resolver).find(consumerId);
    ServingCluster cluster = consumer.cluster();
    TopicPartition partition = event.partitionIn(consumer.topic(event.topic));
    String name = CoordinatorErrors.describePartition(partition, cluster.view());
    requireEvent(cluster, partition, name, event.offset);
    if (cursor.isPresent()) {
      var offset =
          new PartitionOffset(
              Optional.of(event.topic), event.partition, event.offset, Optional.empty());
      commits.commit(new CommitRequest.PartOfResponse(consumerId, cursor.get(), List.of(offset)));
    }
    Group group = readGroup(cluster, consumer.consumer().group());
    if (group
        .member(consumer.memberId())
        .filter(member -> member.owned().containsKey(partition))
        .isEmpty()) {
      throw new ServiceException(
          ErrorCode.NOT_ASSIGNED, name + " is not assigned to this consumer");
    }
    LogBounds bounds = LeaderOffsets.now(cluster);
    if (group
        .offset(partition)
        .filter(committed -> bounds.validatedOffset(partition, committed) > event.offset)
        .isPresent()) {
      throw notBlocked("the group is past offset %s of %s".formatted(event.offset, name));
    }
    coordinators
        .runtimeFor(cluster, group.name())
        .failures()
        .add(group, partition, event.offset, error);
  }

  private static void requireEvent(
      ServingCluster cluster, TopicPartition partition, String name, long offset) {
    Optional<LogBounds.Bounds> bounds =
        LeaderOffsets.awaitConfirmed(cluster, Set.of(partition)).of(partition);
    if (bounds.isEmpty()) {
      throw CoordinatorErrors.noLeader(name).exception();
    }
    if (offset < bounds.get().startOffset()) {
      throw notBlocked("offset %s of %s was deleted".formatted(offset, name));
    }
    if (offset >= bounds.get().endOffset()) {
      throw new ServiceException(
          ErrorCode.OFFSET_BEYOND_END, "%s has no event at offset %s".formatted(name, offset));
    }
  }

  /**
   * Commits past a reported event, even if the group has active members. Fails with {@code
   * NOT_BLOCKED} unless the event is reported and is at the offset from which the group continues.
   */
  public CommitResult skip(
      Optional<String> cluster, String group, EventPosition event, Consent consent) {
    var audit = AuditedOperation.begin(OperationType.OFFSET_RESET, group).in(cluster);
    audit.with("skipped", "%s-%s=%s".formatted(event.topic, event.partition, event.offset));
    return audit.call(() -> {
      TopicResolver.TopicRef found =
          GroupAuthorization.resolveTopic(resolver, cluster, event.topic, group);
      audit.in(found.cluster().name());
      return skip(found.cluster(), group, event.partitionIn(found.topic()), event, consent);
    });
  }

  private CommitResult skip(
      ServingCluster cluster,
      String name,
      TopicPartition partition,
      EventPosition event,
      Consent consent) {
    GroupAuthorization.of(resolver.authorization(), cluster, name).check();
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, name);
    Group group = readGroup(cluster, name);
    if (runtime
        .failures()
        .find(group, partition)
        .filter(failure -> failure.offset() == event.offset)
        .isEmpty()) {
      throw notBlocked(
          "the group has no reported failure of this event; it may be past it already");
    }
    String action =
        "skip offset %d of partition %d of topic %s"
            .formatted(event.offset, event.partition, event.topic);
    new Preflight(cluster.name(), action).with(OffsetPlans.ofSkip(name, 1)).require(consent);
    LogBounds bounds = LeaderOffsets.awaitConfirmed(cluster, Set.of(partition));
    var next = new OffsetToCommit(event.topic, event.offset + 1, "");
    var skip = new GroupRequest.Skip(name, partition, next);
    GroupReply.Committed reply =
        runtime.decide(context -> context.http().skip(skip, bounds, context.nowMs())).value();
    return new CommitResult(OptionalLong.empty(), name, CommitOffsets.committedOffsets(reply));
  }

  private Group readGroup(ServingCluster cluster, String name) {
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, name);
    return LeaderRetry.call(
            cluster, () -> DescribeOffsets.readPositions(runtime, cluster, name, _ -> Set.of()))
        .group();
  }

  private static ServiceException notBlocked(String detail) {
    return new ServiceException(ErrorCode.NOT_BLOCKED, detail);
  }
}
