package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.append.PartitionAppend;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.SequenceDedupToken;
import java.util.List;
import java.util.Optional;

/** Checks whether a producer may send to a cluster. Stateless. */
final class ProducerCheck {
  private static final int RETRY_AFTER_SECONDS = 5;

  private ProducerCheck() {}

  /**
   * Returns a refusal if the producer may not send to the cluster. The refusal says whether an
   * earlier attempt may have appended the events.
   */
  static Optional<ServiceError> refusal(
      TopicDirectory directory, ServingCluster cluster, Optional<ProducerSequence> producer) {
    return producer.isEmpty()
        ? Optional.empty()
        : refusal(directory, cluster, producer.get().producerId());
  }

  private static Optional<ServiceError> refusal(
      TopicDirectory directory, ServingCluster cluster, long id) {
    ClusterView view = cluster.view();
    if (view.producer(id).isPresent()) {
      return Optional.empty();
    }
    boolean elsewhere =
        directory.clusterForClientId(id).filter(other -> other.id().equals(cluster.id())).isEmpty();
    if (elsewhere) {
      return Optional.of(unknown(cluster, id));
    }
    if (!cluster.awaitCurrentView()) {
      return Optional.of(
          ServiceError.of(ErrorCode.NOT_READY, "cluster " + cluster.name() + " is not ready")
              .retrySoon()
              .notAppended());
    }
    // Looks again: a current view has producers that the first view may have lacked.
    ClusterView current = cluster.view();
    if (current.producer(id).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        current.hasRegisteredProducer(id)
            ? ServiceError.of(
                    ErrorCode.PRODUCER_EXPIRED,
                    "producer " + id + " was idle for too long and is forgotten")
                .possiblyAppended()
            : unknown(cluster, id));
  }

  /**
   * Returns a refusal if a producer is new to a partition and there is no memory to remember it.
   * None of the shares may be sent then.
   */
  static Optional<ServiceError> noRoom(
      ServingCluster cluster, Topic topic, List<PartitionAppend> shares) {
    for (int k = 0; k < shares.size(); k++) {
      if (shares.get(k).dedupToken().orElse(null) instanceof SequenceDedupToken claim
          && !hasRoom(cluster, topic, shares.get(k).partition(), claim)) {
        return Optional.of(
            ServiceError.of(
                    ErrorCode.TOO_MANY_PRODUCERS,
                    "there is no memory for one more producer in partition %d of topic %s"
                        .formatted(shares.get(k).partition(), topic.name()))
                .retryAfterSeconds(RETRY_AFTER_SECONDS)
                .notAppended());
      }
    }
    return Optional.empty();
  }

  private static boolean hasRoom(
      ServingCluster cluster, Topic topic, int partition, SequenceDedupToken claim) {
    return cluster
        .dataGroup(topic, partition)
        .localLeader()
        .map(led -> led.hasCapacityFor(topic.id(), partition, claim.producer()))
        .orElse(true);
  }

  private static ServiceError unknown(ServingCluster cluster, long id) {
    return ServiceError.of(
            ErrorCode.UNKNOWN_PRODUCER,
            "cluster " + cluster.name() + " has no producer " + id + "; register one first")
        .inField("producer_id")
        .notAppended();
  }
}
