package io.ottla.cluster.runtime;

import io.ottla.state.metadata.MetadataCommand.CreateTopic;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Tracks topic creations that failed with an unknown outcome, so that a client's retry returns the
 * topic instead of an "already exists" error. The latest 1,000 are kept, in memory only.
 * Thread-safe.
 */
public final class InDoubtTopicCreations {
  private static final int MAX_ENTRIES = 1_000;

  /** Guarded by this object's monitor. */
  private final Map<UUID, CreateTopic> commands = new LinkedHashMap<>();

  /** Records a creation that returned an error but may still take effect. */
  public synchronized void add(CreateTopic command) {
    commands.put(command.id(), command);
    if (commands.size() > MAX_ENTRIES) {
      commands.remove(commands.keySet().iterator().next());
    }
  }

  /**
   * Returns whether the topic with this id comes from an in-doubt creation with the same name,
   * partition count and configuration as {@code retry}.
   */
  public synchronized boolean contains(UUID topicId, CreateTopic retry) {
    CreateTopic original = commands.get(topicId);
    return original != null
        && original.name().equals(retry.name())
        && original.partitions() == retry.partitions()
        && original.config().equals(retry.config());
  }

  /** Removes a creation once its success has been reported to a client. */
  public synchronized void remove(UUID topicId) {
    commands.remove(topicId);
  }
}
