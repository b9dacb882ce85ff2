package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.coordinator.GroupAuthorization;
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

  OffsetPlans.ResetPreview preview(CommitRequest.Reset request) {
    TopicRef topic = resolveTopic(request);
    ServingCluster cluster = topic.cluster();
    var targets = resolveTargets(topic, request);
    LogBounds bounds = LeaderOffsets.awaitConfirmed(cluster, targets.keySet());
    var moves = OffsetPlans.findMoves(cluster, request.group(), targets, bounds);
    return new OffsetPlans.ResetPreview(
        OffsetPlans.ofReset(cluster, request.group(), request.topic(), () -> moves).plan(), moves);
  }

  private TopicRef resolveTopic(CommitRequest.Reset request) {
    if (!Names.isLabel(request.group())) {
      throw ServiceException.invalid("group", "group must have 1 to 249 printable characters");
    }
    if (Group.isImplicit(request.group()) && !standaloneConsumerExists(request.group())) {
      throw new ServiceException(
          ErrorCode.GROUP_NOT_FOUND,
          "group %s does not exist: there is no such standalone consumer"
              .formatted(request.group()));
    }
    return GroupAuthorization.resolveTopic(
        resolver, request.cluster(), request.topic(), request.group());
  }

  private CommitResult reset(CommitRequest.Reset request, AuditedOperation audit) {
    TopicRef topic = resolveTopic(request);
    ServingCluster cluster = topic.cluster();
    audit.in(cluster.name());
    SortedMap<TopicPartition, OffsetToCommit> targets = resolveTargets(topic, request);
    OffsetAudit.addOffsets(audit, targets, OffsetToCommit::topic, OffsetToCommit::offset);
    LogBounds bounds = LeaderOffsets.awaitConfirmed(cluster, targets.keySet());
    OffsetPlans.ofReset(
            cluster,
            request.group(),
            request.topic(),
            () -> OffsetPlans.findMoves(cluster, request.group(), targets, bounds))
        .require(request.consent());
    var reset = new GroupRequest.Reset(request.group(), targets);
    GroupReply.Committed reply =
        coordinators
            .runtimeFor(cluster, request.group())
            .decideFor(
                resolver.authorization().owner(),
                context -> context.http().reset(reset, bounds, context.nowMs()))
            .value();
    return new CommitResult(
        OptionalLong.empty(), request.group(), CommitOffsets.committedOffsets(reply));
  }

  /**
   * Returns whether the standalone consumer that owns an implicit group exists. If it does not, the
   * reset is rejected, so that a future consumer with this id does not inherit committed offsets.
   */
  private boolean standaloneConsumerExists(String group) {
    OptionalLong consumerId = Group.implicitConsumerId(group);
    try {
      return consumerId.isPresent()
          && consumerLookup.find(consumerId.getAsLong()).consumer().group().equals(group);
    } catch (ServiceException e) {
      if (e.code().retriable()) {
        throw e;
      }
      return false;
    }
  }

  private static SortedMap<TopicPartition, OffsetToCommit> resolveTargets(
      TopicRef topicRef, CommitRequest.Reset request) {
    ConsumerRegistration.checkUsableName(topicRef.cluster(), request.group());
    return request.to().isPresent()
        ? LeaderRetry.call(
            topicRef.cluster(), () -> resolveForAllPartitions(topicRef, request.to().get()))
        : CommitOffsets.resolveTargets(
            request.offsets(),
            name -> {
              if (name.isPresent() && !name.get().equals(topicRef.topic().name())) {
                throw ServiceException.invalid(
                    "topic",
                    "all offsets in a reset must be for the same topic: " + request.topic());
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
      long offset = StartOffsets.resolveOnLeader(leaders, partition, to);
      targets.put(partition, new OffsetToCommit(topic.name(), offset, ""));
    }
    return targets;
  }
}
