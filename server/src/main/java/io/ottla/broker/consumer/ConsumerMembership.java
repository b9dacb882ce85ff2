package io.ottla.broker.consumer;

import io.ottla.broker.coordinate.ConsumerLookup.FoundConsumer;
import io.ottla.broker.poll.PollAnswers;
import io.ottla.broker.poll.PollEvents.PollResult;
import io.ottla.groups.GroupReply.Membership;
import io.ottla.metadata.Consumer;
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
        PollAnswers.names(membership.assigned()),
        PollAnswers.names(membership.revoking()));
  }
}
