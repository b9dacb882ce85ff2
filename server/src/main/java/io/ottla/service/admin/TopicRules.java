package io.ottla.service.admin;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import java.util.Optional;

/** Refuses names and settings of topics that {@code metadata} does not allow. Stateless. */
final class TopicRules {
  private TopicRules() {}

  /** Returns a refusal if users may not create, alter or delete a topic of this name. */
  static Optional<ServiceError> nameRefusal(String name) {
    if (!Names.isTopicName(name)) {
      return Optional.of(
          ServiceError.invalid(
              "name", "a topic's name must match " + Names.TOPIC_REGEX + " and not be . or .."));
    }
    if (Names.isInternal(name)) {
      return Optional.of(
          ServiceError.of(
                  ErrorCode.INTERNAL_TOPIC, "topics whose names start with __ are Ottla's own")
              .inField("name"));
    }
    return Optional.empty();
  }

  /**
   * Returns a refusal if a topic cannot be given this number of partitions.
   *
   * @param most the largest number that this server allows
   */
  static Optional<ServiceError> partitionsRefusal(int partitions, int most) {
    return partitions >= 1 && partitions <= most
        ? Optional.empty()
        : Optional.of(ServiceError.invalid("partitions", "partitions must be 1 to " + most));
  }

  /** Returns the refusal of the first setting that is out of range. */
  static Optional<ServiceError> configRefusal(TopicConfig config) {
    return config
        .findViolation()
        .map(bad -> ServiceError.invalid(bad.setting(), bad.setting() + " " + bad.rule()));
  }

  /** Returns a refusal if this server cannot load the library for this compression. */
  static Optional<ServiceError> codecRefusal(Compression compression) {
    return compression.isAvailable()
        ? Optional.empty()
        : Optional.of(
            ServiceError.of(
                    ErrorCode.COMPRESSION_UNAVAILABLE,
                    "this server cannot load the library for compression "
                        + compression.configName()
                        + "; its log says why")
                .inField("compression"));
  }
}
