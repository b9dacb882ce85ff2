package io.ottla.state.datagroup;

import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The partitions that a replica of a data group serves, indexed by id and by topic. Only the apply
 * thread modifies the table. Any thread may read it.
 */
final class PartitionTable {
  private final Map<PartitionId, PartitionReplica> byId = new ConcurrentHashMap<>();
  private final Map<UUID, Map<Integer, PartitionReplica>> byTopic = new ConcurrentHashMap<>();
  private final PartitionChangeLog changes = new PartitionChangeLog();

  PartitionChangeLog changes() {
    return changes;
  }

  @Nullable PartitionReplica get(PartitionId id) {
    return byId.get(id);
  }

  boolean contains(PartitionId id) {
    return byId.containsKey(id);
  }

  int size() {
    return byId.size();
  }

  /** Returns a live, read-only view of the partitions. */
  Collection<PartitionReplica> values() {
    return Collections.unmodifiableCollection(byId.values());
  }

  void put(PartitionId id, PartitionReplica replica) {
    changes.beforeChange(id);
    byId.put(id, replica);
    byTopic
        .computeIfAbsent(id.topicId(), _ -> new ConcurrentHashMap<>(1))
        .put(id.partition(), replica);
    changes.afterDefinitionChange();
  }

  @Nullable PartitionReplica remove(PartitionId id) {
    changes.beforeRemoval(id);
    PartitionReplica removed = byId.remove(id);
    byTopic.computeIfPresent(
        id.topicId(),
        (_, replicas) -> {
          replicas.remove(id.partition());
          return replicas.isEmpty() ? null : replicas;
        });
    changes.afterDefinitionChange();
    return removed;
  }

  Map<PartitionId, PartitionConfig> configs() {
    return configsOf(byId.values());
  }

  Map<PartitionId, PartitionConfig> configs(UUID topicId) {
    return configsOf(byTopic.getOrDefault(topicId, Map.of()).values());
  }

  private static Map<PartitionId, PartitionConfig> configsOf(
      Collection<PartitionReplica> replicas) {
    Map<PartitionId, PartitionConfig> configs = HashMap.newHashMap(replicas.size());
    replicas.forEach(replica -> configs.put(replica.metadata().id(), replica.config()));
    return configs;
  }
}
