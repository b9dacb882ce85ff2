package io.ottla.broker.node;

import java.util.UUID;

/** Stops and starts the broker of a node, on behalf of another node. Thread-safe. */
@FunctionalInterface
public interface BrokerControl {
  /** What may be done with a broker. */
  enum Action {
    STOP,
    CRASH,
    START
  }

  /** Returns why it could not be done; empty if it is done. */
  String control(UUID clusterId, Action action);
}
