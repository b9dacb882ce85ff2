package io.ottla.compatibility;

import java.util.function.BiFunction;

/**
 * One request in one state of a state machine.
 *
 * @param sender whose identity the request carries
 * @param scenario takes a cluster and an unused group or transactional id, brings the id into the
 *     state, and sends the request
 */
record ComparedCase(
    String machine,
    String state,
    String request,
    String sender,
    BiFunction<ComparedCluster, String, Outcome> scenario) {
  /**
   * What a client can observe.
   *
   * @param error the name of the response's error, or {@code NONE}
   * @param effect the rest of the response and the state afterwards, without the ids and epochs
   *     that a server is free to choose
   */
  record Outcome(String error, String effect) {}

  @Override
  public String toString() {
    return String.join(" | ", machine, state, request, sender);
  }
}
