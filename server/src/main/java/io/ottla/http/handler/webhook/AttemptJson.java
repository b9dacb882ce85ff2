package io.ottla.http.handler.webhook;

import io.ottla.service.fetch.reader.EventUids;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.metadata.Topic;
import io.ottla.state.webhook.AttemptQuery.AttemptMatch;
import io.ottla.state.webhook.LoggedAttempt;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * JSON representation of a webhook's attempt. The fields from {@code uid} on can reveal the event
 * or the endpoint, so they are visible only to principals that may manage the webhook.
 */
record AttemptJson(
    Instant at,
    boolean succeeded,
    int status,
    int durationMs,
    boolean test,
    Optional<String> topic,
    Optional<Integer> partition,
    Optional<Long> offset,
    Optional<Integer> delivery,
    Optional<String> uid,
    Optional<String> id,
    Optional<String> response,
    Optional<String> error) {

  /** Converts the attempt of a test message for the principal that sent it. */
  static AttemptJson ofTest(LoggedAttempt attempt) {
    return of(attempt, Optional.empty(), 0, true);
  }

  static AttemptJson of(ServedQueue queue, AttemptMatch match, boolean isManager) {
    Optional<Topic> topic =
        match.attempt().offset() == LoggedAttempt.TEST_OFFSET
            ? Optional.empty()
            : queue.topics().stream().filter(each -> each.id().equals(match.topicId())).findAny();
    return of(match.attempt(), topic, match.partition(), isManager);
  }

  /** The topic is empty for a test message. */
  private static AttemptJson of(
      LoggedAttempt attempt, Optional<Topic> topic, int partition, boolean isManager) {
    Optional<String> detail = Optional.of(attempt.detail()).filter(_ -> isManager);
    return new AttemptJson(
        Instant.EPOCH.plusNanos(attempt.endedAtNanos()).truncatedTo(ChronoUnit.MILLIS),
        attempt.succeeded(),
        attempt.status(),
        attempt.durationMs(),
        topic.isEmpty(),
        topic.map(Topic::name),
        topic.map(_ -> partition),
        topic.map(_ -> attempt.offset()),
        topic.map(_ -> attempt.delivery()),
        topic
            .filter(_ -> isManager)
            .map(each -> new EventUids(each, partition).of(attempt.offset(), attempt.checksum())),
        Optional.of(attempt.eventId()).filter(id -> isManager && !id.isEmpty()),
        detail.filter(_ -> attempt.status() != 0),
        detail.filter(_ -> attempt.status() == 0));
  }
}
