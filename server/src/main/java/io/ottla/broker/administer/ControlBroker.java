package io.ottla.broker.administer;

import io.ottla.broker.administer.ClusterDescription.BrokerDescription;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.host.Broker;
import io.ottla.broker.host.BrokerState;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.node.BrokerControl.Action;
import java.util.Optional;

/**
 * Stops and starts single brokers of a cluster. After a restart of the process, all brokers start
 * again. Thread-safe.
 */
public final class ControlBroker {
  private final Deployment deployment;

  public ControlBroker(Deployment deployment) {
    this.deployment = deployment;
  }

  /** The ways to stop a broker. */
  public enum StopMode {
    /** The broker first hands over its leaderships. */
    CLEAN,
    /** The broker stops as if its machine were lost. */
    CRASH
  }

  /** Stops a broker; has no effect on a stopped one. */
  public Answer<BrokerDescription> stop(String cluster, int brokerId, StopMode mode) {
    return control(
        cluster,
        brokerId,
        switch (mode) {
          case CLEAN -> Action.STOP;
          case CRASH -> Action.CRASH;
        });
  }

  /**
   * Starts a broker; has no effect on a running one. The broker then catches up, or is rebuilt,
   * without further requests.
   */
  public Answer<BrokerDescription> start(String cluster, int brokerId) {
    return control(cluster, brokerId, Action.START);
  }

  private Answer<BrokerDescription> control(String cluster, int brokerId, Action action) {
    return find(cluster, brokerId)
        .then(
            found -> {
              String refusal = found.cluster.control(found.broker, action);
              return refusal.isEmpty()
                  ? Answer.ok(
                      ClusterDescriptions.broker(found.cluster, found.broker, after(found, action)))
                  : Answer.refused(RefusalCode.BROKER_FAILED, refusal);
            });
  }

  /** Returns the state of the broker now. Other nodes report it a moment later. */
  private static BrokerState after(Found found, Action action) {
    if (found.cluster.places().isHere(found.broker)) {
      return found.broker.state();
    }
    return action == Action.START ? BrokerState.RUNNING : BrokerState.STOPPED;
  }

  private record Found(Cluster cluster, Broker broker) {}

  private Answer<Found> find(String cluster, int brokerId) {
    return deployment
        .readyCluster(Optional.of(cluster))
        .then(
            found ->
                found
                    .broker(brokerId)
                    .map(broker -> Answer.ok(new Found(found, broker)))
                    .orElseGet(
                        () ->
                            Answer.refused(
                                RefusalCode.BROKER_NOT_FOUND,
                                "cluster " + cluster + " has no broker " + brokerId)));
  }
}
