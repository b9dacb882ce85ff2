package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.port.KafkaPorts;
import java.util.OptionalInt;

/** Changes the ports on which a cluster's brokers listen for Kafka's clients. Thread-safe. */
public final class AlterCluster {
  private final Deployment deployment;

  public AlterCluster(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Changes a cluster, or nothing if it is refused. Waits until the ports are open.
   *
   * @param kafkaPort the first port, or one of the other choices of {@link KafkaPorts}; empty if
   *     nothing is to change
   */
  public Answer<ClusterDescription> alter(String cluster, OptionalInt kafkaPort) {
    return deployment
        .alterCluster(cluster, kafkaPort)
        .then(
            altered -> {
              altered.places().awaitPorts();
              return Answer.ok(ClusterDescriptions.of(altered));
            });
  }
}
