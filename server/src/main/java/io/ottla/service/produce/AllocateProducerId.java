package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Gives ids to Kafka producers, each only once. Such a producer is not registered: each start of a
 * program takes a new id. The metadata reserves the ids in blocks, so most calls are answered from
 * memory. The rest of a block is lost when the process ends. Thread-safe.
 */
public final class AllocateProducerId {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int BLOCK = 100;

  private final TopicDirectory directory;

  /** The reserved ids, which are forgotten with their cluster. */
  private final Map<ServingCluster, Ids> byCluster;

  /** Creates the use case without any reserved ids. */
  public AllocateProducerId(TopicDirectory directory) {
    this(directory, Collections.synchronizedMap(new WeakHashMap<>()));
  }

  private AllocateProducerId(TopicDirectory directory, Map<ServingCluster, Ids> byCluster) {
    this.directory = directory;
    this.byCluster = byCluster;
  }

  /** Returns the same use case for a caller who finds clusters in this directory. */
  public AllocateProducerId with(TopicDirectory other) {
    return new AllocateProducerId(other, byCluster);
  }

  /** Returns an id that the cluster has never given to anyone. */
  public ServiceResult<Long> allocate(String cluster) {
    return directory.cluster(Optional.of(cluster)).then(this::next);
  }

  private ServiceResult<Long> next(ServingCluster cluster) {
    return byCluster.computeIfAbsent(cluster, _ -> new Ids()).next(cluster);
  }

  /**
   * The reserved ids of one cluster. The lock guards all fields. It is not held while more ids are
   * reserved, which one caller does for all.
   */
  private static final class Ids {
    private long next;
    private long end;
    private @Nullable CompletableFuture<ServiceResult<Long>> more;

    private ServiceResult<Long> next(ServingCluster cluster) {
      while (true) {
        CompletableFuture<ServiceResult<Long>> awaited;
        boolean isMine = false;
        synchronized (this) {
          if (next < end) {
            return ServiceResult.ok(next++);
          }
          if (more == null) {
            more = new CompletableFuture<>();
            isMine = true;
          }
          awaited = more;
        }
        if (isMine) {
          reserve(cluster, awaited);
        }
        if (awaited.join() instanceof ServiceResult.Rejected<Long> refused) {
          return refused;
        }
      }
    }

    private void reserve(ServingCluster cluster, CompletableFuture<ServiceResult<Long>> promise) {
      ServiceResult<Long> first =
          ServiceResult.rejected(
              ErrorCode.NOT_READY, "the cluster cannot give ids to producers now");
      try {
        first =
            cluster
                .submit(new MetadataCommand.AllocateProducerIds(BLOCK), TIMEOUT)
                .then(AllocateProducerId::firstId);
      } finally {
        synchronized (this) {
          if (first instanceof ServiceResult.Ok<Long>(Long id)) {
            next = id;
            end = id + BLOCK;
          }
          more = null;
        }
        promise.complete(first);
      }
    }
  }

  private static ServiceResult<Long> firstId(MetadataResult result) {
    return switch (result) {
      case MetadataResult.ProducerIdsAllocated(long firstId) -> ServiceResult.ok(firstId);
      case MetadataResult.ProducerIdsExhausted() ->
          ServiceResult.rejected(
              ErrorCode.TOO_MANY_PRODUCERS, "the cluster has given all its producer ids");
      default -> ServiceResult.rejected(ErrorCode.NOT_READY, "the cluster is not ready");
    };
  }
}
