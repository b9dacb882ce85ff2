package io.ottla.broker.consumer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.broker.coordinate.ConsumerRegistration;
import io.ottla.broker.coordinate.Consumers;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.groups.GroupReply.MemberName;

/**
 * Removes a consumer from its group and then deletes it. In this order, the deletion can be
 * repeated after a failure in between. Thread-safe.
 */
public final class DeleteConsumer {
  private final Consumers consumers;
  private final GroupCoordinators coordinators;

  public DeleteConsumer(TopicDirectory directory, GroupCoordinators coordinators) {
    this.consumers = new Consumers(directory);
    this.coordinators = coordinators;
  }

  /**
   * Deletes the consumer. By the time of the answer, its partitions belong to other members and its
   * waiting poll ends.
   */
  public Answer<Done> delete(long consumerId) {
    return consumers
        .find(consumerId)
        .then(
            found -> {
              var member = new MemberName(found.consumer().group(), found.memberId());
              return coordinators
                  .leave(found.cluster(), member)
                  .then(_ -> ConsumerRegistration.forget(found.cluster(), consumerId))
                  // A poll between the two may have made it a member again; from now on, no poll
                  // can.
                  .then(_ -> coordinators.leave(found.cluster(), member));
            });
  }
}
