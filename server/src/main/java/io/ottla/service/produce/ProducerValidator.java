package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Producer;
import java.util.Optional;

/** Checks the registration of a producer that claims one. Stateless. */
final class ProducerValidator {

  private ProducerValidator() {}

  /**
   * Returns an error if a producer id is given but is unknown, has expired or has another owner.
   * The error indicates whether an earlier attempt may have appended the events.
   */
  static void validate(
      TopicResolver resolver, ServingCluster cluster, Optional<ProducerSequence> producer) {
    if (producer.isPresent() && producer.get().isRegistered()) {
      validate(resolver, cluster, producer.get().producerId());
    }
  }

  private static void validate(TopicResolver resolver, ServingCluster cluster, long producerId) {
    ClusterView view = cluster.view();
    if (view.producer(producerId).isPresent()) {
      checkOwner(resolver, view.producer(producerId).get());
      return;
    }
    boolean isForeignId =
        resolver
            .clusterForClientId(producerId)
            .filter(other -> other.id().equals(cluster.id()))
            .isEmpty();
    if (isForeignId) {
      throw unknownProducer(cluster, producerId).exception();
    }
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().notAppended().exception();
    }
    // Check again after the read barrier, since the first view may have been stale.
    ClusterView currentView = cluster.view();
    if (currentView.producer(producerId).isPresent()) {
      checkOwner(resolver, currentView.producer(producerId).get());
      return;
    }
    throw (currentView.wasEverRegistered(producerId)
            ? ServiceError.of(
                    ErrorCode.PRODUCER_EXPIRED,
                    "producer " + producerId + " has expired or was deleted")
                .possiblyAppended()
            : unknownProducer(cluster, producerId))
        .exception();
  }

  private static void checkOwner(TopicResolver resolver, Producer producer) {
    if (!resolver.authorization().allowsObjectOf(producer.owner())) {
      throw ServiceError.of(
              ErrorCode.FORBIDDEN,
              "producer " + producer.id() + " belongs to another owner; register your own producer")
          .inField("producer_id")
          .notAppended()
          .exception();
    }
  }

  private static ServiceError unknownProducer(ServingCluster cluster, long producerId) {
    return ServiceError.of(
            ErrorCode.UNKNOWN_PRODUCER,
            "producer "
                + producerId
                + " does not exist in cluster "
                + cluster.name()
                + "; register a producer first")
        .inField("producer_id")
        .notAppended();
  }
}
