package io.ottla.http.handler;

import io.ottla.http.json.JsonDocument;
import io.ottla.service.monitoring.TopicSummary;
import io.ottla.state.metadata.Topic;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.UUID;

/** A topic in a list of summaries. What is not known is null. */
record TopicSummaryJson(
    String name,
    String cluster,
    UUID topicId,
    boolean internal,
    int numPartitions,
    OptionalLong events,
    OptionalLong sizeBytes,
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
        summary.lag(),
        topic.config().cleanupPolicy().text(),
        topic.config().retentionMs(),
        rounded(summary.publishedPerSecond()),
        rounded(summary.readPerSecond()));
  }

  /** Returns a rate with one digit behind the point, as it is measured over ten seconds. */
  private static Optional<Number> rounded(OptionalDouble perSecond) {
    return perSecond.isEmpty()
        ? Optional.empty()
        : Optional.of(JsonDocument.number(Math.round(perSecond.getAsDouble() * 10) / 10.0));
  }
}
