package io.ottla.service.admin;

import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.TopicConfig;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A request to create or alter a topic. Immutable.
 *
 * @param partitions the partition count; if empty, the cluster's default on creation, and otherwise
 *     unchanged
 */
public record TopicRequest(
    Optional<String> cluster, String name, OptionalInt partitions, ConfigChange change) {
  /**
   * Computes a topic's new configuration. May be called repeatedly, and must have no side effects.
   */
  @FunctionalInterface
  public interface ConfigChange {
    /**
     * Returns the new configuration.
     *
     * @param current the topic's configuration, or its cluster's defaults if it is being created
     * @throws ServiceException if a requested setting is invalid
     */
    TopicConfig apply(TopicConfig current);
  }

  /** Returns a request that creates a topic with the cluster's defaults. */
  public static TopicRequest of(Optional<String> cluster, String name) {
    return new TopicRequest(cluster, name, OptionalInt.empty(), config -> config);
  }

  /** Returns a request that only increases the topic's partition count to the given total. */
  public static TopicRequest increasePartitions(
      Optional<String> cluster, String name, int partitions) {
    return new TopicRequest(cluster, name, OptionalInt.of(partitions), config -> config);
  }
}
