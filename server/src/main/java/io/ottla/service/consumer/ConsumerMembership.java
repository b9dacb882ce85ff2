package io.ottla.service.consumer;

import io.ottla.service.consumer.poll.PollResponses;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.metadata.Consumer;
import java.util.List;

/**
 * The state of a consumer in its group. Immutable.
 *
 * @param assignment the partitions assigned to the consumer
 * @param revoking the partitions that are being revoked for assignment to another member
 */
public record ConsumerMembership(
    long consumerId,
    String group,
    int generation,
    List<PollResult.NamedPartition> assignment,
    List<PollResult.NamedPartition> revoking) {

  static ConsumerMembership of(ConsumerRef resolved, Membership membership) {
    Consumer consumer = resolved.consumer();
    return new ConsumerMembership(
        consumer.id(),
        consumer.group(),
        membership.generation(),
        PollResponses.toNamedPartitions(membership.assigned()),
        PollResponses.toNamedPartitions(membership.revoking()));
  }
}
