package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Optional;

/**
 * A loss of events that affects the transactions with the {@linkplain CommitHistory commit numbers}
 * {@code (afterCommit, upToCommit]} of one coordinator. Immutable.
 *
 * @param topic the name of the topic that has lost events; empty if any may have
 * @param isComplete whether the topic has none of their events; otherwise it may have any of them
 */
public record EventLoss(
    @JsonProperty("topic") Optional<String> topic,
    @JsonProperty("after_commit") long afterCommit,
    @JsonProperty("up_to_commit") long upToCommit,
    @JsonProperty("is_complete") boolean isComplete) {
  /** Any transaction that has committed so far may have lost events. */
  public static final EventLoss ANYWHERE =
      new EventLoss(Optional.empty(), 0, Long.MAX_VALUE, false);

  /** Returns the loss of a topic that may lack events of any transaction so far. */
  public static EventLoss possibleIn(String topic) {
    return new EventLoss(Optional.of(topic), 0, Long.MAX_VALUE, false);
  }

  /** Returns the loss of a topic that has no events of the transactions after a commit. */
  public static EventLoss completeIn(String topic, long afterCommit) {
    return new EventLoss(Optional.of(topic), afterCommit, Long.MAX_VALUE, true);
  }

  boolean affects(long commitNumber, String topicName) {
    return afterCommit < commitNumber
        && commitNumber <= upToCommit
        && topic.map(topicName::equals).orElse(true);
  }

  EventLoss endingAt(long commitNumber) {
    return new EventLoss(topic, afterCommit, Math.min(upToCommit, commitNumber), isComplete);
  }
}
