package io.ottla.service.consumer;

import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollResponses;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.metadata.Consumer;
import java.util.List;

/**
 * The state of a consumer in its group. Immutable.
 *
 * @param assignment the partitions that the consumer reads
 * @param revoking the partitions that are to move to another member
 */
public record ConsumerMembership(
    long consumerId,
    String group,
    int generation,
    List<PollResult.NamedPartition> assignment,
    List<PollResult.NamedPartition> revoking) {

  static ConsumerMembership of(FoundConsumer found, Membership membership) {
    Consumer consumer = found.consumer();
    return new ConsumerMembership(
        consumer.id(),
        consumer.group(),
        membership.generation(),
        PollResponses.names(membership.assigned()),
        PollResponses.names(membership.revoking()));
  }
}
