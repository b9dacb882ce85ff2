package io.ottla.service.produce;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Producer;
import java.util.Optional;

/** Checks the registration of a producer that claims one. Stateless. */
final class ProducerValidator {

  private ProducerValidator() {}

  /**
   * Rejects a producer id that is unknown, has expired or has another owner. The error indicates
   * whether an earlier attempt may have appended the events.
   */
  static void validate(
      TopicResolver resolver, ServingCluster cluster, Optional<ProducerSequence> producer) {
    if (producer.isEmpty() || !producer.get().isRegistered()) {
      return;
    }
    long id = producer.get().producerId();
    Optional<Producer> registered = cluster.view().producer(id);
    checkOwner(resolver, registered.orElseGet(() -> findAfterReadBarrier(resolver, cluster, id)));
  }

  private static Producer findAfterReadBarrier(
      TopicResolver resolver, ServingCluster cluster, long id) {
    if (resolver
        .clusterForClientId(id)
        .filter(other -> other.id().equals(cluster.id()))
        .isEmpty()) {
      throw resolver.serves(cluster)
          ? unknownProducer(cluster, id)
          : ServingCluster.removedError().notAppended().exception();
    }
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().notAppended().exception();
    }
    ClusterView view = cluster.view();
    if (view.producer(id).isEmpty() && view.wasEverRegistered(id)) {
      throw ServiceError.of(
              ErrorCode.PRODUCER_EXPIRED, "producer " + id + " has expired or was deleted")
          .possiblyAppended()
          .exception();
    }
    return view.producer(id).orElseThrow(() -> unknownProducer(cluster, id));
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

  private static ServiceException unknownProducer(ServingCluster cluster, long id) {
    return ServiceError.of(
            ErrorCode.UNKNOWN_PRODUCER,
            "producer %s does not exist in cluster %s; register a producer first"
                .formatted(id, cluster.name()))
        .inField("producer_id")
        .notAppended()
        .exception();
  }
}
