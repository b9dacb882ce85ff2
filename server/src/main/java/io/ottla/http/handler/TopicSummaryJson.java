package io.ottla.http.handler;

import io.ottla.http.json.JsonDocument;
import io.ottla.service.monitoring.TopicSummary;
import io.ottla.state.metadata.Topic;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.UUID;

/** JSON representation of a topic in the summary view. Unknown values are written as null. */
record TopicSummaryJson(
    String name,
    String cluster,
    UUID topicId,
    boolean internal,
    int partitions,
    OptionalLong events,
    OptionalLong sizeBytes,
    OptionalLong idBytes,
    OptionalLong lag,
    String cleanupPolicy,
    long retentionMs,
    Optional<Number> publishedPerSecond,
    Optional<Number> readPerSecond) {

  static TopicSummaryJson of(TopicSummary summary) {
    Topic topic = summary.topic();
    return new TopicSummaryJson(
        topic.name(),
        summary.cluster(),
        topic.id(),
        topic.internal(),
        topic.partitions(),
        summary.events(),
        summary.sizeBytes(),
        summary.idBytes(),
        summary.lag(),
        topic.config().cleanupPolicy().text(),
        topic.config().retentionMs(),
        roundRate(summary.publishedPerSecond()),
        roundRate(summary.readPerSecond()));
  }

  /** Rounds a rate to one decimal place, the resolution of a ten-second sample. */
  private static Optional<Number> roundRate(OptionalDouble perSecond) {
    return perSecond.isEmpty()
        ? Optional.empty()
        : Optional.of(JsonDocument.number(Math.round(perSecond.getAsDouble() * 10) / 10.0));
  }
}
