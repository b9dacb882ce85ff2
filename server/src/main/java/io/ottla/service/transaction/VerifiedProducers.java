package io.ottla.service.transaction;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.platform.memory.CacheBudget;
import java.util.UUID;

/**
 * Caches which transactional id a producer id belongs to, as confirmed by its coordinator. A
 * producer id is never assigned to another transactional id, so entries cannot become wrong. A miss
 * costs one request to the coordinator. Thread-safe.
 */
final class VerifiedProducers {
  private static final int MAX_BYTES = CacheBudget.VERIFIED_PRODUCERS.bytes();
  private static final int ENTRY_OVERHEAD_BYTES = 160;

  private record ClusterProducer(UUID cluster, long producerId) {}

  private final Cache<ClusterProducer, String> transactionalIds =
      Caffeine.newBuilder()
          .maximumWeight(MAX_BYTES)
          .<ClusterProducer, String>weigher(
              (_, id) -> ENTRY_OVERHEAD_BYTES + Character.BYTES * id.length())
          .executor(Runnable::run)
          .build();

  boolean contains(UUID cluster, long producerId, String transactionalId) {
    return transactionalId.equals(
        transactionalIds.getIfPresent(new ClusterProducer(cluster, producerId)));
  }

  void add(UUID cluster, long producerId, String transactionalId) {
    transactionalIds.put(new ClusterProducer(cluster, producerId), transactionalId);
  }
}
