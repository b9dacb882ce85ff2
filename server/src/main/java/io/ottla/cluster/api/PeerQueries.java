package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.rpc.RpcDispatcher.RpcHandler;
import io.ottla.replication.rpc.RpcRequest;
import java.util.Map;
import java.util.Optional;

/**
 * Sends queries about node-local state to the other nodes of a deployment, and registers the
 * handlers for incoming queries. Thread-safe.
 */
public interface PeerQueries {
  /** The no-op implementation for a single-node deployment. */
  PeerQueries NONE =
      new PeerQueries() {
        @Override
        public <R extends Record, Q extends Record & NodeQuery<R>> void registerHandler(
            Class<Q> type, RpcHandler<Q, R> handler) {}

        @Override
        public <R extends Record, Q extends Record & NodeQuery<R>> R call(int node, Q query) {
          throw new ServiceException(ErrorCode.NODE_NOT_FOUND, "there are no other nodes");
        }

        @Override
        public <R extends Record, Q extends Record & NodeQuery<R>> Map<Integer, R> queryAll(
            Q query) {
          return Map.of();
        }
      };

  /**
   * A query to a peer. The query and its response are records that are sent as JSON. A query may be
   * delivered twice, so it must be idempotent.
   *
   * @param <R> the response type
   */
  interface NodeQuery<R extends Record> extends RpcRequest<R> {}

  /** The response to a {@link NodeCommand}. */
  record EmptyResponse() {}

  /** A request that is sent for its side effect and returns no data. */
  interface NodeCommand extends NodeQuery<EmptyResponse> {}

  /**
   * Registers the handler for incoming queries of the given type. If it throws a {@link
   * ServiceException}, the {@link #call} fails with that detail. A code that the caller needs must
   * be part of the response.
   */
  <R extends Record, Q extends Record & NodeQuery<R>> void registerHandler(
      Class<Q> type, RpcHandler<Q, R> handler);

  /**
   * Queries one node and blocks for the response. Fails with {@code NODE_CALL_FAILED} and the cause
   * if the node rejects the query, or does not respond within a few seconds.
   */
  <R extends Record, Q extends Record & NodeQuery<R>> R call(int node, Q query);

  /** Like {@link #call}, for callers that can proceed without a response. */
  default <R extends Record, Q extends Record & NodeQuery<R>> Optional<R> query(int node, Q query) {
    return ServiceResult.of(() -> call(node, query)).toOptional();
  }

  /**
   * Queries all other nodes in parallel and blocks for the responses.
   *
   * @return the responses by node id, omitting nodes that do not respond within three seconds
   */
  <R extends Record, Q extends Record & NodeQuery<R>> Map<Integer, R> queryAll(Q query);
}
