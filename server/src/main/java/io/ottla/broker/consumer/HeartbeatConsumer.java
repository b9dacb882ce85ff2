package io.ottla.broker.consumer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.coordinate.Consumers;
import io.ottla.broker.coordinate.Consumers.Found;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.groups.GroupRequest;

/** Keeps a consumer's session alive during long work. Thread-safe. */
public final class HeartbeatConsumer {
  private final Consumers consumers;
  private final GroupCoordinators coordinators;

  public HeartbeatConsumer(TopicDirectory directory, GroupCoordinators coordinators) {
    this.consumers = new Consumers(directory);
    this.coordinators = coordinators;
  }

  /**
   * Renews the consumer's session. If the session had ended, the consumer gets a new assignment.
   */
  public Answer<ConsumerMembership> beat(long consumerId) {
    return consumers.find(consumerId).then(this::beat);
  }

  private Answer<ConsumerMembership> beat(Found found) {
    String group = found.consumer().group();
    var heartbeat = new GroupRequest.Heartbeat(group, found.memberId());
    return coordinators
        .of(found.cluster(), group)
        .decide(s -> s.coordinator().heartbeat(heartbeat, s.topics(), s.nowMs()))
        .then(granted -> Answer.ok(ConsumerMembership.of(found, granted.value())));
  }
}
