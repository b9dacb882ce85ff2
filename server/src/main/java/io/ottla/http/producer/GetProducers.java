package io.ottla.http.producer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.produce.DescribeProducers.Registered;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import io.ottla.metadata.Producer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** {@code GET /producer}: the producers that were registered last, of all names or of one. */
public final class GetProducers implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("cluster", "name", "max_producers");
  private static final int DEFAULT_PRODUCERS = 100;
  private static final int MAX_PRODUCERS = 10_000;

  private final Describe describe;

  /** Finds producers. */
  @FunctionalInterface
  public interface Describe {
    /** Returns the newest producers, at most {@code most} of them. */
    Answer<List<Registered>> newest(Optional<String> cluster, Optional<String> name, int most);
  }

  /** The answer. */
  private record Producers(List<Listed> producers) {}

  /** A producer in the list. */
  private record Listed(long producerId, String name, String cluster, Instant createdAt) {
    static Listed of(Registered registered) {
      Producer producer = registered.producer();
      return new Listed(
          producer.id(),
          producer.name(),
          registered.cluster(),
          Instant.ofEpochMilli(producer.createdAtMs()));
    }
  }

  /** Creates a handler that calls {@code describe}. */
  public GetProducers(Describe describe) {
    this.describe = describe;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    int most = fields.integer("max_producers", 1, MAX_PRODUCERS).orElse(DEFAULT_PRODUCERS);
    List<Registered> producers =
        RequestHandler.valueOf(describe.newest(fields.text("cluster"), fields.text("name"), most));
    return Reply.json(200, new Producers(producers.stream().map(Listed::of).toList()));
  }
}
