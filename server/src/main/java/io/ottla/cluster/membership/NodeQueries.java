package io.ottla.cluster.membership;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.replication.rpc.RpcDispatcher.RpcHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
  private static final Duration LIMIT = Duration.ofSeconds(3);

  private final NodeRpc calls;
  private final Supplier<List<Integer>> others;

  NodeQueries(NodeRpc calls, Supplier<List<Integer>> others) {
    this.calls = calls;
    this.others = others;
  }

  @Override
  public <A extends Record, Q extends Record & NodeQuestion<A>> void answer(
      Class<Q> type, RpcHandler<Q, A> answers) {
    calls.register(type, answers);
  }

  @Override
  public <A extends Record, Q extends Record & NodeQuestion<A>> Optional<A> ask(
      int node, Q question) {
    try {
      return Optional.of(calls.read(node, question, LIMIT));
    } catch (IOException e) {
      LOG.debug("no answer: node={} question={}", node, question.getClass().getName(), e);
      return Optional.empty();
    }
  }

  @Override
  public <A extends Record, Q extends Record & NodeQuestion<A>> Map<Integer, A> askAll(Q question) {
    Map<Integer, A> answers = new ConcurrentHashMap<>();
    CompletableFuture.allOf(
            others.get().stream()
                .map(
                    node ->
                        CompletableFuture.runAsync(
                            () ->
                                ask(node, question).ifPresent(answer -> answers.put(node, answer)),
                            Thread::startVirtualThread))
                .toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, LIMIT.toNanos(), TimeUnit.NANOSECONDS)
        .join();
    return new TreeMap<>(answers);
  }
}
