package io.ottla.cluster.node.membership;

import java.util.UUID;

/** Stops or starts a local broker at the request of another node. Thread-safe. */
@FunctionalInterface
public interface BrokerControl {
  /** The actions on a broker. */
  enum BrokerAction {
    STOP,
    CRASH,
    START
  }

  /** Performs the action on a broker. Fails with {@code BROKER_FAILED}. */
  void startOrStop(UUID clusterId, int broker, BrokerAction action);
}
