package io.ottla.cluster.runtime;

/** The state of a broker. */
public enum BrokerState {
  RUNNING,
  STOPPED,
  /** The broker has failed. Only a person, or the next start of the process, starts it again. */
  FAILED,
  /** The broker lacks a resource and is started again once the resource is available. */
  WAITING,
  /** The broker's node does not answer. */
  UNREACHABLE
}
