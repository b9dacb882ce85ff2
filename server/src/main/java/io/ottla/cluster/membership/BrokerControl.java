package io.ottla.cluster.membership;

import java.util.UUID;

/** Stops and starts a broker of a node, on behalf of another node. Thread-safe. */
@FunctionalInterface
public interface BrokerControl {
  /** The actions on a broker. */
  enum BrokerAction {
    STOP,
    CRASH,
    START
  }

  /** Returns why it could not be done; empty if it is done. */
  String control(UUID clusterId, int broker, BrokerAction action);
}
