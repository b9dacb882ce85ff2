package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.StartOffsets;
import io.ottla.state.group.GroupReply;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Topic;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** Sets the committed offsets of a group that has no active members. Thread-safe. */
final class ResetOffsets {
  private final TopicResolver resolver;
  private final GroupCoordinators coordinators;
  private final ConsumerLookup consumerLookup;

  ResetOffsets(TopicResolver resolver, GroupCoordinators coordinators) {
    this.resolver = resolver;
    this.coordinators = coordinators;
    this.consumerLookup = new ConsumerLookup(resolver);
  }

  CommitResult reset(CommitRequest.Reset request) {
    var audit =
        AuditedOperation.begin(OperationType.OFFSET_RESET, request.group()).in(request.cluster());
    return audit.call(() -> reset(request, audit));
  }

  private CommitResult reset(CommitRequest.Reset request, AuditedOperation audit) {
    if (!Names.isLabel(request.group())) {
      throw ServiceError.invalid("group", "group must have 1 to 249 printable characters")
          .exception();
    }
    if (Group.isImplicit(request.group()) && !standaloneConsumerExists(request.group())) {
      throw new ServiceException(
          ErrorCode.GROUP_NOT_FOUND,
          "group %s does not exist: there is no such standalone consumer"
              .formatted(request.group()));
    }
    TopicRef topic =
        resolver.topicForGroup(request.cluster(), request.topic(), Optional.of(request.group()));
    return resetTopic(topic, request, audit);
  }

  private CommitResult resetTopic(
      TopicRef topic, CommitRequest.Reset request, AuditedOperation audit) {
    audit.in(topic.cluster().name());
    ConsumerRegistration.checkNotQueue(topic.cluster(), request.group());
    SortedMap<TopicPartition, OffsetToCommit> targets =
        LeaderRetry.call(topic.cluster(), () -> resolveTargets(topic, request));
    OffsetAudit.addOffsets(audit, targets, OffsetToCommit::topic, OffsetToCommit::offset);
    return reset(topic.cluster(), request, targets);
  }

  /**
   * Returns whether the standalone consumer that owns an implicit group exists. If it does not, the
   * reset is rejected, so that a future consumer with this id does not inherit committed offsets.
   */
  private boolean standaloneConsumerExists(String group) {
    OptionalLong consumerId = Group.implicitConsumerId(group);
    return consumerId.isPresent()
        && ServiceResult.of(() -> consumerLookup.find(consumerId.getAsLong()))
            instanceof ServiceResult.Ok<ConsumerRef>(ConsumerRef consumerRef)
        && consumerRef.consumer().group().equals(group);
  }

  private static SortedMap<TopicPartition, OffsetToCommit> resolveTargets(
      TopicRef topicRef, CommitRequest.Reset request) {
    return request.to().isPresent()
        ? resolveForAllPartitions(topicRef, request.to().get())
        : CommitOffsets.resolveTargets(
            request.offsets(),
            name -> {
              if (name.isPresent() && !name.get().equals(topicRef.topic().name())) {
                throw ServiceError.invalid(
                        "topic",
                        "all offsets in a reset must be for the same topic: " + request.topic())
                    .exception();
              }
              return topicRef.topic();
            });
  }

  private static SortedMap<TopicPartition, OffsetToCommit> resolveForAllPartitions(
      TopicRef topicRef, StartFrom to) {
    Topic topic = topicRef.topic();
    SortedMap<TopicPartition, OffsetToCommit> targets = new TreeMap<>();
    LeaderOffsets leaders = LeaderOffsets.now(topicRef.cluster());
    for (int i = 0; i < topic.partitions(); i++) {
      TopicPartition partition = new TopicPartition(topic.id(), i);
      switch (ServiceResult.of(() -> StartOffsets.resolveOnLeader(leaders, partition, to))) {
        case ServiceResult.Ok<Long>(Long offset) ->
            targets.put(partition, new OffsetToCommit(topic.name(), offset, ""));
        case ServiceResult.Rejected<Long>(var error) -> {
          throw error.exception();
        }
      }
    }
    return targets;
  }

  private CommitResult reset(
      ServingCluster cluster,
      CommitRequest.Reset request,
      SortedMap<TopicPartition, OffsetToCommit> targets) {
    LogBounds bounds = LeaderOffsets.awaitConfirmed(cluster, targets.keySet());
    GroupRequest.Reset reset = new GroupRequest.Reset(request.group(), targets);
    CoordinatorRuntime.GrantedValue<GroupReply.Committed> granted =
        coordinators
            .runtimeFor(cluster, request.group())
            .decideFor(
                resolver.authorization().owner(),
                context -> context.http().reset(reset, bounds, context.nowMs()));
    return new CommitResult(
        OptionalLong.empty(), request.group(), CommitOffsets.committedOffsets(granted.value()));
  }
}
