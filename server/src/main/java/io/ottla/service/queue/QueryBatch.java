package io.ottla.service.queue;

import io.ottla.cluster.api.QueueQuery;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Runs queries on many queue partitions with few calls to their leaders. If a query needs an RPC or
 * a leadership confirmation, it also runs on other partitions of the same data group, and their
 * results are cached. Not thread-safe.
 */
public final class QueryBatch {
  private static final int MAX_KEYS_PER_CALL = 1000;

  private final List<QueuePartition> partitions;

  /** For each partition, the keys that are queried together with it. Computed on first use. */
  private final Map<QueueKey, List<QueueKey>> callKeys = new HashMap<>();

  private final Map<QueueQuery<?>, Map<QueueKey, ServiceResult<?>>> results = new HashMap<>();

  /** What the partitions of one call have in common. */
  private record Target(UUID clusterId, int group, QueueRules rules) {}

  QueryBatch(List<QueuePartition> partitions) {
    this.partitions = partitions;
  }

  @SuppressWarnings("unchecked") // Results are cached under the query that determines their type.
  <T> T query(QueuePartition partition, QueueQuery<T> query) {
    if (!partition.cluster().isMultiNode()
        || (query.isHint() && !partition.group().hasRemoteLeader())) {
      return partition.queryOrError(query);
    }
    Map<QueueKey, ServiceResult<?>> cached = results.computeIfAbsent(query, _ -> new HashMap<>());
    if (!cached.containsKey(partition.key())) {
      List<QueueKey> keys = keysQueriedWith(partition.key());
      try {
        List<Optional<T>> values = partition.queryLeader(keys, query);
        for (int i = 0; i < keys.size(); i++) {
          cached.put(keys.get(i), ServiceResult.ok(values.get(i)));
        }
      } catch (ServiceException e) {
        keys.forEach(key -> cached.put(key, ServiceResult.rejected(e.error())));
      }
    }
    var result = (ServiceResult<Optional<T>>) cached.get(partition.key());
    return partition.orUnavailable(result.orThrow());
  }

  /** Discards the cached results, so that failed queries can be retried. */
  void clear() {
    results.clear();
    callKeys.clear();
  }

  private List<QueueKey> keysQueriedWith(QueueKey key) {
    if (callKeys.isEmpty()) {
      Map<Target, List<QueueKey>> openCalls = new HashMap<>();
      for (QueuePartition partition : partitions) {
        var target =
            new Target(partition.cluster().id(), partition.group().number(), partition.rules());
        List<QueueKey> keys = openCalls.computeIfAbsent(target, _ -> new ArrayList<>());
        keys.add(partition.key());
        callKeys.put(partition.key(), keys);
        if (keys.size() == MAX_KEYS_PER_CALL) {
          openCalls.remove(target);
        }
      }
    }
    return callKeys.getOrDefault(key, List.of(key));
  }
}
