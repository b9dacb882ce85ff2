package io.ottla.cluster.runtime.broker;

/** The state of a broker. */
public enum BrokerState {
  RUNNING,
  STOPPED,
  /** The broker has failed, and stays down until an operator starts it or the process restarts. */
  FAILED,
  /** The broker ran out of a resource, and is restarted automatically once it is available. */
  WAITING,
  /** The broker's node is not responding. */
  UNREACHABLE
}
