package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.OwnedProducerIds;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Allocates unique ids for Kafka producers. These producers are not registered; each producer
 * instance requests a new id. Ids are reserved in blocks through the metadata group, so calls are
 * usually served from memory. The unused part of a block is lost when the process exits.
 * Thread-safe.
 */
public final class AllocateProducerId {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int BLOCK_SIZE = 100;

  private final TopicResolver resolver;

  /**
   * The current block of each cluster. Keys are weak, so that a block is collected with its
   * cluster.
   */
  private final Map<ServingCluster, IdBlock> blocksByCluster;

  /** Creates the service. The first block is reserved on demand. */
  public AllocateProducerId(TopicResolver resolver) {
    this(resolver, Collections.synchronizedMap(new WeakHashMap<>()));
  }

  private AllocateProducerId(TopicResolver resolver, Map<ServingCluster, IdBlock> blocksByCluster) {
    this.resolver = resolver;
    this.blocksByCluster = blocksByCluster;
  }

  /**
   * Returns a view of this service that resolves clusters through another resolver. The id blocks
   * are shared.
   */
  public AllocateProducerId withResolver(TopicResolver newResolver) {
    return new AllocateProducerId(newResolver, blocksByCluster);
  }

  /**
   * Returns an id that has never been allocated in the cluster. Blocks if more ids must be
   * reserved.
   */
  public long allocate(String clusterName) {
    ServingCluster cluster = resolver.cluster(Optional.of(clusterName));
    long id = blocksByCluster.computeIfAbsent(cluster, _ -> new IdBlock()).allocateNext(cluster);
    // Operators may use any id, so they get plain ones, which no other principal may use.
    Permissions permissions = resolver.authorization().permissions();
    return permissions.allows(Action.OPERATE) ? id : OwnedProducerIds.bind(id, permissions.owner());
  }

  /**
   * The reserved ids {@code [nextId, endId)} of one cluster. All fields are guarded by {@code
   * this}. When the ids run out, one caller reserves the next block outside the lock while the
   * others wait.
   */
  private static final class IdBlock {
    private long nextId;
    private long endId;
    private @Nullable CompletableFuture<ServiceResult<Long>> pendingReservation;

    private long allocateNext(ServingCluster cluster) {
      while (true) {
        CompletableFuture<ServiceResult<Long>> reservation;
        boolean shouldReserve = false;
        synchronized (this) {
          if (nextId < endId) {
            return nextId++;
          }
          if (pendingReservation == null) {
            pendingReservation = new CompletableFuture<>();
            shouldReserve = true;
          }
          reservation = pendingReservation;
        }
        if (shouldReserve) {
          reserveBlock(cluster, reservation);
        }
        reservation.join().orThrow();
      }
    }

    private void reserveBlock(
        ServingCluster cluster, CompletableFuture<ServiceResult<Long>> reservation) {
      ServiceResult<Long> result =
          ServiceResult.rejected(
              ServiceError.of(
                  ErrorCode.NOT_READY, "the cluster cannot allocate producer ids at the moment"));
      try {
        result = ServiceResult.of(() -> submitReservation(cluster));
      } finally {
        synchronized (this) {
          if (result instanceof ServiceResult.Ok<Long>(Long id)) {
            nextId = id;
            endId = id + BLOCK_SIZE;
          }
          pendingReservation = null;
        }
        reservation.complete(result);
      }
    }
  }

  /** Returns the first id of a new block. */
  private static long submitReservation(ServingCluster cluster) {
    return switch (cluster.submit(new MetadataCommand.AllocateProducerIds(BLOCK_SIZE), TIMEOUT)) {
      case MetadataResult.ProducerIdsAllocated(long firstId) -> firstId;
      case MetadataResult.ProducerIdsExhausted() ->
          throw ServiceError.of(
                  ErrorCode.TOO_MANY_PRODUCERS, "the cluster has run out of producer ids")
              .permanent()
              .exception();
      default -> throw new ServiceException(ErrorCode.NOT_READY, "the cluster is not ready");
    };
  }
}
