package io.ottla.cluster.runtime;

import io.ottla.state.metadata.MetadataCommand.CreateTopic;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The topics whose creation was refused with an uncertain outcome, and which may exist. A client
 * that repeats such a request gets the topic, and no refusal because the topic exists. The newest
 * thousand are remembered for the life of the process. Thread-safe.
 */
public final class InDoubtTopicCreations {
  private static final int MOST = 1_000;

  /** Guarded by this object's monitor. */
  private final Map<UUID, CreateTopic> commands = new LinkedHashMap<>();

  /** Adds a creation that was refused but may still take effect. */
  public synchronized void add(CreateTopic command) {
    commands.put(command.id(), command);
    if (commands.size() > MOST) {
      commands.remove(commands.keySet().iterator().next());
    }
  }

  /**
   * Returns whether the topic with this id is the one that {@code again} requests, and no client
   * has received it yet.
   */
  public synchronized boolean contains(UUID topicId, CreateTopic again) {
    CreateTopic before = commands.get(topicId);
    return before != null
        && before.name().equals(again.name())
        && before.partitions() == again.partitions()
        && before.config().equals(again.config());
  }

  /** Removes a topic, because a client has now received it. */
  public synchronized void remove(UUID topicId) {
    commands.remove(topicId);
  }
}
