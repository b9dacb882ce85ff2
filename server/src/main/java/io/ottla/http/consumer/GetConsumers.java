package io.ottla.http.consumer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.consumer.ConsumerSummary;
import io.ottla.broker.consumer.ConsumerSummary.Client;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** {@code GET /consumer}: the consumers that were seen last, of all groups or of one. */
public final class GetConsumers implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("cluster", "group", "max_consumers");
  private static final int DEFAULT_CONSUMERS = 100;
  private static final int MAX_CONSUMERS = 10_000;

  private final Describe describe;

  /** Finds consumers. */
  @FunctionalInterface
  public interface Describe {
    /** Returns the consumers that were seen last, at most {@code most} of them. */
    Answer<List<ConsumerSummary>> lastSeen(
        Optional<String> cluster, Optional<String> group, int most);
  }

  /** The answer. */
  private record Consumers(List<Listed> consumers) {}

  /**
   * A consumer in the list.
   *
   * @param clientId null if the consumer uses plain HTTP
   * @param address null if the consumer uses plain HTTP
   */
  private record Listed(
      String memberId,
      OptionalLong consumerId,
      String group,
      String cluster,
      String protocol,
      Optional<String> clientId,
      Optional<String> address,
      boolean active,
      Instant lastSeenAt,
      List<String> topics,
      int numPartitions) {
    static Listed of(ConsumerSummary consumer) {
      return new Listed(
          consumer.memberId(),
          consumer.consumerId(),
          consumer.group(),
          consumer.cluster(),
          consumer.protocol(),
          consumer.client().map(Client::id),
          consumer.client().map(Client::address),
          consumer.active(),
          Instant.ofEpochMilli(consumer.lastSeenMs()),
          consumer.topics(),
          consumer.partitions());
    }
  }

  /** Creates a handler that calls {@code describe}. */
  public GetConsumers(Describe describe) {
    this.describe = describe;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    int most = fields.integer("max_consumers", 1, MAX_CONSUMERS).orElse(DEFAULT_CONSUMERS);
    List<ConsumerSummary> consumers =
        RequestHandler.valueOf(
            describe.lastSeen(fields.text("cluster"), fields.text("group"), most));
    return Reply.json(200, new Consumers(consumers.stream().map(Listed::of).toList()));
  }
}
