package io.ottla.service.admin;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import java.util.Optional;

/**
 * Validates topic names and settings against the rules of the {@code metadata} package. Stateless.
 */
final class TopicRules {
  private TopicRules() {}

  /** Fails if the name is malformed or reserved for internal topics. */
  static void validateName(String name) {
    if (!Names.isTopicName(name)) {
      throw ServiceException.invalid(
          "name",
          "a topic name must match " + Names.TOPIC_REGEX + " and must not be \".\" or \"..\"");
    }
    if (Names.isReserved(name)) {
      throw ServiceError.of(
              ErrorCode.INTERNAL_TOPIC, "the name " + name + " is reserved for an internal topic")
          .inField("name")
          .exception();
    }
  }

  /**
   * Fails if the number of partitions is out of range.
   *
   * @param maxPartitions this server's limit, inclusive
   */
  static void validatePartitions(int partitions, int maxPartitions) {
    if (partitions < 1 || partitions > maxPartitions) {
      throw ServiceException.invalid(
          "partitions", "partitions must be between 1 and " + maxPartitions);
    }
  }

  /** Fails if a cluster's default retention time is out of range. */
  static void validateRetention(double hours) {
    if (!TopicConfig.isValidRetention(hours)) {
      throw ServiceException.invalid(
          "retention_hours", "retention_hours " + TopicConfig.RETENTION_RULE);
    }
  }

  /** Fails if settings conflict with each other. */
  static void validateConfig(TopicConfig config) {
    Optional<String> rule = config.findViolation();
    if (rule.isPresent()) {
      throw ServiceException.invalid(TopicSettings.FIELD, TopicSettings.FIELD + " " + rule.get());
    }
  }

  /** Fails if a topic asks for tiered storage on a server that cannot provide it. */
  static void validateTiering(TopicConfig config, boolean hasBucket) {
    if (!hasBucket && config.enablesRemoteStorage()) {
      throw ServiceException.invalid(
          TopicSettings.FIELD,
          "remote.storage.enable must be false, because the server has no bucket");
    }
  }

  /** Fails if a topic declares more replicas than its cluster stores. */
  static void validateReplicas(TopicConfig config, int actualReplicas) {
    if (config.declaredReplicas() > actualReplicas) {
      throw ServiceException.invalid(
          "replication_factor",
          "the replication factor must be at most %s, the number of replicas that this cluster stores"
              .formatted(actualReplicas));
    }
  }

  /** Fails if this server cannot load the library for the compression codec. */
  static void validateCodec(Compression compression) {
    if (!compression.isAvailable()) {
      throw ServiceError.of(
              ErrorCode.COMPRESSION_UNAVAILABLE,
              "this server cannot load the library for compression "
                  + compression.configName()
                  + "; see the server log for details")
          .inField("compression")
          .exception();
    }
  }
}
