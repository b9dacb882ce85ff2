package io.ottla.broker.produce;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.metadata.MetadataCommand;
import io.ottla.metadata.MetadataResult;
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
  public Answer<Long> allocate(String cluster) {
    return directory.cluster(Optional.of(cluster)).then(this::next);
  }

  private Answer<Long> next(ServingCluster cluster) {
    return byCluster.computeIfAbsent(cluster, _ -> new Ids()).next(cluster);
  }

  /**
   * The reserved ids of one cluster. The lock guards all fields. It is not held while more ids are
   * reserved, which one caller does for all.
   */
  private static final class Ids {
    private long next;
    private long end;
    private @Nullable CompletableFuture<Answer<Long>> more;

    private Answer<Long> next(ServingCluster cluster) {
      while (true) {
        CompletableFuture<Answer<Long>> awaited;
        boolean isMine = false;
        synchronized (this) {
          if (next < end) {
            return Answer.ok(next++);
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
        if (awaited.join() instanceof Answer.Refused<Long> refused) {
          return refused;
        }
      }
    }

    private void reserve(ServingCluster cluster, CompletableFuture<Answer<Long>> promise) {
      Answer<Long> first =
          Answer.refused(RefusalCode.NOT_READY, "the cluster cannot give ids to producers now");
      try {
        first =
            cluster
                .submit(new MetadataCommand.AllocateProducerIds(BLOCK), TIMEOUT)
                .then(AllocateProducerId::firstId);
      } finally {
        synchronized (this) {
          if (first instanceof Answer.Ok<Long>(Long id)) {
            next = id;
            end = id + BLOCK;
          }
          more = null;
        }
        promise.complete(first);
      }
    }
  }

  private static Answer<Long> firstId(MetadataResult result) {
    return switch (result) {
      case MetadataResult.ProducerIdsAllocated(long firstId) -> Answer.ok(firstId);
      case MetadataResult.ProducerIdsExhausted() ->
          Answer.refused(
              RefusalCode.TOO_MANY_PRODUCERS, "the cluster has given all its producer ids");
      default -> Answer.refused(RefusalCode.NOT_READY, "the cluster is not ready");
    };
  }
}
