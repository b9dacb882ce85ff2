package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Deletes a group's committed offsets in one topic, under the rules of Kafka's OffsetDelete
 * (KIP-496). Thread-safe.
 */
public final class DeleteOffsets {
  private final TopicResolver resolver;
  private final GroupCoordinators coordinators;

  /** Creates the service with a resolver that is restricted to what the principal may consume. */
  public DeleteOffsets(TopicResolver resolver, GroupCoordinators coordinators) {
    this.resolver = resolver;
    this.coordinators = coordinators;
  }

  /**
   * Deletes the offsets, if there are any. Fails with {@code GROUP_ACTIVE} if an active member
   * subscribes to the topic.
   */
  public void delete(Optional<String> cluster, String group, String topic, Consent consent) {
    var audit = AuditedOperation.begin(OperationType.OFFSET_DELETE, group).in(cluster);
    audit.run(() -> {
      TopicResolver.TopicRef found =
          GroupAuthorization.resolveTopic(resolver, cluster, topic, group);
      delete(found.cluster(), group, found.topic(), consent, audit);
    });
  }

  private void delete(
      ServingCluster cluster, String group, Topic topic, Consent consent, AuditedOperation audit) {
    audit.in(cluster.name());
    GroupAuthorization.of(resolver.authorization(), cluster, group).check();
    OffsetPlans.ofDeletion(cluster, group, Optional.of(topic)).require(consent);
    SortedMap<TopicPartition, String> partitions = new TreeMap<>();
    for (int i = 0; i < topic.partitions(); i++) {
      partitions.put(new TopicPartition(topic.id(), i), topic.name());
    }
    OffsetAudit.addPartitions(audit, partitions);
    KafkaGroupReply<List<TopicPartition>> reply =
        coordinators
            .runtimeFor(cluster, group)
            .decide(context -> context.classic().deleteOffsets(group, partitions, context.nowMs()))
            .value();
    switch (reply) {
      case KafkaGroupReply.Ready(List<TopicPartition> retained) when retained.isEmpty() -> {}
      case KafkaGroupReply.Rejected(KafkaGroupError error)
          when error == KafkaGroupError.UNKNOWN_GROUP ->
          throw DescribeOffsets.groupNotFound(cluster, group).exception();
      default ->
          throw new ServiceException(
              ErrorCode.GROUP_ACTIVE,
              "an active member of group %s subscribes to topic %s; stop it first"
                  .formatted(group, topic.name()));
    }
  }
}
