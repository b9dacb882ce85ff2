package io.ottla.cluster.node.membership;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.replication.rpc.RpcDispatcher.RpcHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends queries to the other nodes through {@link NodeRpc}. Thread-safe. */
final class NodeQueries implements PeerQueries {
  private static final Logger LOG = LoggerFactory.getLogger(NodeQueries.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final NodeRpc rpc;
  private final Supplier<List<Integer>> peerIds;

  NodeQueries(NodeRpc rpc, Supplier<List<Integer>> peerIds) {
    this.rpc = rpc;
    this.peerIds = peerIds;
  }

  @Override
  public <R extends Record, Q extends Record & NodeQuery<R>> void registerHandler(
      Class<Q> type, RpcHandler<Q, R> handler) {
    rpc.register(
        type,
        query -> {
          try {
            return handler.handle(query);
          } catch (ServiceException e) {
            throw new IOException(e.error().detail(), e);
          }
        });
  }

  @Override
  public <R extends Record, Q extends Record & NodeQuery<R>> R call(int node, Q query) {
    try {
      return rpc.callReadOnly(node, query, TIMEOUT);
    } catch (IOException e) {
      LOG.debug("peer query failed: node={} query={}", node, query.getClass().getName(), e);
      String detail =
          "a request to node %s failed: %s".formatted(node, LeaderCallException.describe(e));
      throw ServiceError.of(ErrorCode.NODE_CALL_FAILED, detail).retrySoon().exception();
    }
  }

  @Override
  public <R extends Record, Q extends Record & NodeQuery<R>> Map<Integer, R> queryAll(Q query) {
    Map<Integer, R> responses = new ConcurrentHashMap<>();
    CompletableFuture.allOf(
            peerIds.get().stream()
                .map(node ->
                    CompletableFuture.runAsync(
                        () ->
                            query(node, query).ifPresent(response -> responses.put(node, response)),
                        Thread::startVirtualThread))
                .toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
        .join();
    return new TreeMap<>(responses);
  }
}
