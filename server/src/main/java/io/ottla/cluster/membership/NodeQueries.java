package io.ottla.cluster.membership;

import io.ottla.cluster.api.PeerQueries;
import java.io.IOException;
import java.nio.ByteBuffer;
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

/** Carries questions to the other nodes, under the names of their records. Thread-safe. */
final class NodeQueries implements PeerQueries {
  private static final Logger LOG = LoggerFactory.getLogger(NodeQueries.class);
  private static final Duration LIMIT = Duration.ofSeconds(3);

  private final NodeRpc calls;
  private final Supplier<List<Integer>> others;
  private final Map<String, NodeAnswers<ByteBuffer, Record>> answerers = new ConcurrentHashMap<>();

  private record NamedQuestion(String name, ByteBuffer json) {}

  NodeQueries(NodeRpc calls, Supplier<List<Integer>> others) {
    this.calls = calls;
    this.others = others;
    calls.answer(NodeRpc.NodeCall.QUESTION, this::dispatch);
  }

  private Record dispatch(ByteBuffer request) throws IOException {
    NamedQuestion asked = NodeJson.read(request, NamedQuestion.class);
    var answerer = answerers.get(asked.name());
    if (answerer == null) {
      throw new IOException("this node does not answer " + asked.name() + " now");
    }
    try {
      return answerer.to(asked.json());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("this node is stopping", e);
    }
  }

  @Override
  public <A extends Record, Q extends Record & NodeQuestion<A>> void answer(
      Class<Q> type, NodeAnswers<Q, A> answers) {
    answerers.put(type.getSimpleName(), json -> answers.to(NodeJson.read(json, type)));
  }

  @Override
  public <A extends Record, Q extends Record & NodeQuestion<A>> Optional<A> ask(
      int node, Q question) {
    var named =
        new NamedQuestion(
            question.getClass().getSimpleName(), ByteBuffer.wrap(NodeJson.write(question)));
    try {
      return Optional.of(
          calls.read(node, NodeRpc.NodeCall.QUESTION, named, question.answerType(), LIMIT));
    } catch (IOException e) {
      LOG.debug("no answer: node={} question={}", node, named.name(), e);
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
