package io.ottla.http.handler;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.service.consumer.ConsumerDescription;
import io.ottla.service.consumer.ConsumerMembership;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.poll.PollResult.NamedPartition;
import io.ottla.state.group.model.StartFrom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * JSON representation of a consumer, its subscription and its assigned partitions.
 *
 * @param topics empty if the consumer has no subscription
 * @param from the start position: {@code "earliest"}, {@code "latest"} or a time in RFC 3339
 */
record ConsumerJson(
    long consumerId,
    String group,
    String cluster,
    List<String> topics,
    Optional<String> from,
    Optional<Long> sessionTimeoutMs,
    Optional<Boolean> autoCommit,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> filter,
    boolean active,
    int generation,
    List<NamedPartition> assignment,
    List<NamedPartition> revoking,
    Instant createdAt,
    String owner) {

  static ConsumerJson of(ConsumerDescription consumer) {
    ConsumerMembership membership = consumer.membership();
    Optional<ConsumerSettings> settings = consumer.settings();
    return new ConsumerJson(
        membership.consumerId(),
        membership.group(),
        consumer.cluster(),
        settings.map(ConsumerSettings::topics).orElse(List.of()),
        settings.map(value -> startPosition(value.from())),
        settings.map(ConsumerSettings::sessionTimeoutMs),
        settings.map(ConsumerSettings::autoCommit),
        settings.flatMap(ConsumerSettings::filter),
        consumer.active(),
        membership.generation(),
        membership.assignment(),
        membership.revoking(),
        Instant.ofEpochMilli(consumer.createdAtMs()),
        consumer.owner().id());
  }

  private static String startPosition(StartFrom from) {
    return switch (from) {
      case StartFrom.Earliest() -> "earliest";
      case StartFrom.Latest() -> "latest";
      case StartFrom.At(long timestampMs) -> Instant.ofEpochMilli(timestampMs).toString();
    };
  }
}
