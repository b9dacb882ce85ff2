package io.ottla.service.admin;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import java.util.Optional;

/**
 * Validates topic names and settings against the rules of the {@code metadata} package. Stateless.
 */
final class TopicRules {
  private TopicRules() {}

  /** Returns an error if the name is malformed or reserved for internal topics. */
  static Optional<ServiceError> validateName(String name) {
    if (!Names.isTopicName(name)) {
      return Optional.of(
          ServiceError.invalid(
              "name",
              "a topic name must match " + Names.TOPIC_REGEX + " and must not be \".\" or \"..\""));
    }
    if (Names.isReserved(name)) {
      return Optional.of(
          ServiceError.of(
                  ErrorCode.INTERNAL_TOPIC,
                  "the name " + name + " is reserved for an internal topic")
              .inField("name"));
    }
    return Optional.empty();
  }

  /**
   * Returns an error if the number of partitions is out of range.
   *
   * @param maxPartitions this server's limit, inclusive
   */
  static Optional<ServiceError> validatePartitions(int partitions, int maxPartitions) {
    return partitions >= 1 && partitions <= maxPartitions
        ? Optional.empty()
        : Optional.of(
            ServiceError.invalid(
                "partitions", "partitions must be between 1 and " + maxPartitions));
  }

  /** Returns an error if a cluster's default retention time is out of range. */
  static Optional<ServiceError> validateRetention(double hours) {
    return TopicConfig.isValidRetention(hours)
        ? Optional.empty()
        : Optional.of(
            ServiceError.invalid(
                "retention_hours", "retention_hours " + TopicConfig.RETENTION_RULE));
  }

  /** Returns an error if settings conflict with each other. */
  static Optional<ServiceError> validateConfig(TopicConfig config) {
    return config
        .findViolation()
        .map(rule -> ServiceError.invalid(TopicSettings.FIELD, TopicSettings.FIELD + " " + rule));
  }

  /** Returns an error if a topic asks for tiered storage on a server that cannot provide it. */
  static Optional<ServiceError> validateTiering(TopicConfig config, boolean hasBucket) {
    return hasBucket || !config.enablesRemoteStorage()
        ? Optional.empty()
        : Optional.of(
            ServiceError.invalid(
                TopicSettings.FIELD,
                "remote.storage.enable must be false, because the server has no bucket"));
  }

  /** Returns an error if a topic declares more replicas than its cluster stores. */
  static Optional<ServiceError> validateReplicas(TopicConfig config, int actualReplicas) {
    return config.declaredReplicas() <= actualReplicas
        ? Optional.empty()
        : Optional.of(
            ServiceError.invalid(
                "replication_factor",
                "the replication factor must be at most %s, the number of replicas that this cluster stores"
                    .formatted(actualReplicas)));
  }

  /** Returns an error if this server cannot load the library for the compression codec. */
  static Optional<ServiceError> validateCodec(Compression compression) {
    return compression.isAvailable()
        ? Optional.empty()
        : Optional.of(
            ServiceError.of(
                    ErrorCode.COMPRESSION_UNAVAILABLE,
                    "this server cannot load the library for compression "
                        + compression.configName()
                        + "; see the server log for details")
                .inField("compression"));
  }
}
