package io.ottla.service.produce;

import io.ottla.cluster.serving.append.Event;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.GuardedClock;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.DecodedSize;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.TimestampRange;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Validation and compression rules for events written to a topic. Stateless. */
final class EventRules {
  private EventRules() {}

  /** Rejects an internal topic, since clients must not write to it. */
  static void validateTopic(Topic topic) {
    if (topic.internal()) {
      throw ServiceError.of(
              ErrorCode.INTERNAL_TOPIC,
              "topic " + topic.name() + " is internal and cannot be written to")
          .notAppended()
          .exception();
    }
  }

  /** Validates an event against the topic's configuration. */
  static void validateEvent(
      Topic topic, Event event, Optional<ProducerSequence> producer, GuardedClock clock) {
    if (event.id() != null && producer.isPresent()) {
      throw invalid("id", "event ids cannot be combined with a sequence: send one or the other");
    }
    TopicConfig config = topic.config();
    Integer partition = event.partition();
    if (partition != null && !topic.hasPartition(partition)) {
      throw ServiceError.partitionOutOfRange(topic.name(), topic.partitions(), partition)
          .notAppended()
          .exception();
    }
    if (event.key() == null && config.compacted()) {
      throw ServiceError.of(
              ErrorCode.KEY_REQUIRED,
              "topic " + topic.name() + " is compacted: every event needs a key")
          .inField("key")
          .notAppended()
          .exception();
    }
    if (event.isValueOmitted() && config.compacted()) {
      throw invalid(
          "value",
          "topic %s is compacted: send a value, or \"value\":null to delete the key"
              .formatted(topic.name()));
    }
    validateSize(topic, event);
    if (event.timestampMs() >= 0) {
      TimestampRange timestamps = config.acceptedTimestamps(clock.wallClock());
      if (!timestamps.contains(event.timestampMs())) {
        throw invalid("timestamp", timestamps.describeViolation(event.timestampMs()));
      }
    }
    validateDueTime(event, clock);
  }

  /** Rejects an event that is too large for the topic. */
  static void validateSize(Topic topic, Event event) {
    TopicConfig config = topic.config();
    long sizeBytes = event.sizeBytes();
    int limitBytes = Math.min(config.maxRecordBytes(), config.maxDecompressedBytes());
    if (sizeBytes > limitBytes) {
      throw tooLarge(
          "the event is %d bytes, but topic %s allows at most %d"
              .formatted(sizeBytes, topic.name(), limitBytes));
    }
    int headerCount = event.headers().size() + (event.delayMs() > 0 ? 1 : 0);
    if (headerCount > DecodedSize.MAX_HEADERS) {
      throw tooLarge(
          "the event has %d headers, but at most %d are allowed"
              .formatted(headerCount, DecodedSize.MAX_HEADERS));
    }
    if (sizeBytes > DecodedSize.MAX_HEADER_NAME_BYTES
        && event.headers().stream()
                .mapToLong(header -> header.name().getBytes(StandardCharsets.UTF_8).length)
                .sum()
            > DecodedSize.MAX_HEADER_NAME_BYTES) {
      throw tooLarge(
          "the names of the event's headers may have at most %d bytes in total"
              .formatted(DecodedSize.MAX_HEADER_NAME_BYTES));
    }
  }

  private static void validateDueTime(Event event, GuardedClock clock) {
    if (event.delayMs() > 0) {
      validateDelay(event.delayMs(), "delay_ms");
      return;
    }
    long dueMs = DueTime.of(event.headers());
    if (dueMs == DueTime.MALFORMED) {
      throw invalid("headers", DueTime.FORMAT_RULE);
    }
    if (dueMs != DueTime.NONE) {
      validateDelay(dueMs - clock.wallMs(), "due_at");
    }
  }

  /**
   * Rejects an event that cannot be scheduled this far ahead.
   *
   * @param delayMs the time until the event is due; negative if that time has passed
   * @param field the request field that the error refers to
   */
  static void validateDelay(long delayMs, String field) {
    if (delayMs > Event.MAX_DELAY_MS) {
      throw invalid(
          field,
          "the event is due in %d ms, but the maximum delay is %d ms (30 days)"
              .formatted(delayMs, Event.MAX_DELAY_MS));
    }
  }

  /** Returns the rejection of an event for one of its fields. */
  static ServiceException invalid(String field, String detail) {
    return ServiceError.invalid(field, detail).notAppended().exception();
  }

  private static ServiceException tooLarge(String detail) {
    return ServiceError.of(ErrorCode.RECORD_TOO_LARGE, detail).notAppended().exception();
  }

  /**
   * Returns the compression of the topic's batches, or no compression if the codec cannot be
   * loaded.
   */
  static Compression compression(Topic topic) {
    return topic.config().compression().orNone();
  }
}
