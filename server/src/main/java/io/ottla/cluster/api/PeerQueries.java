package io.ottla.cluster.api;

import io.ottla.replication.rpc.RpcDispatcher.RpcHandler;
import io.ottla.replication.rpc.RpcRequest;
import java.util.Map;
import java.util.Optional;

/** Questions that the other nodes of a deployment answer for themselves. Thread-safe. */
public interface PeerQueries {
  /** The other nodes of a process that is alone. */
  PeerQueries NONE = new PeerQueries() {};

  /**
   * A question whose answer is an {@code A}. Both are records that travel as JSON. It may arrive
   * twice.
   */
  interface NodeQuestion<A extends Record> extends RpcRequest<A> {}

  /** The answer to a question that only has an effect. */
  record Obeyed() {}

  /** A question that only has an effect. */
  interface NodeOrder extends NodeQuestion<Obeyed> {}

  /** Answers questions of this type from now on. */
  default <A extends Record, Q extends Record & NodeQuestion<A>> void answer(
      Class<Q> type, RpcHandler<Q, A> answers) {}

  /** Asks one node; empty if it does not answer within seconds. */
  default <A extends Record, Q extends Record & NodeQuestion<A>> Optional<A> ask(
      int node, Q question) {
    return Optional.empty();
  }

  /** Asks all other nodes at once. Those that do not answer within three seconds are left out. */
  default <A extends Record, Q extends Record & NodeQuestion<A>> Map<Integer, A> askAll(
      Q question) {
    return Map.of();
  }
}
