package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.PRODUCE;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.produce.DescribeProducers.RegisteredProducer;
import io.ottla.state.metadata.Producer;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/** The routes of producers. Thread-safe. */
public final class ProducerRoutes {
  private static final int DEFAULT_PRODUCERS = 100;
  private static final int MAX_PRODUCERS = 10_000;

  private final Services use;

  public ProducerRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/producer", this::register).ofNode().needs(PRODUCE),
        Route.of("GET", "/producer", this::list).needs(DESCRIBE));
  }

  record ProducerJson(long producerId, String name) {}

  /** {@code POST /producer}: registers a producer, always a new one. */
  private Reply register(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("name", "cluster"));
    Producer producer =
        orProblem(
            use.registerProducer(request.rights())
                .register(fields.text("cluster"), fields.requiredText("name")));
    return Reply.json(201, new ProducerJson(producer.id(), producer.name()));
  }

  record ListedProducers(List<ListedProducer> producers) {}

  /** A producer in the list. */
  record ListedProducer(long producerId, String name, String cluster, Instant createdAt) {
    static ListedProducer of(RegisteredProducer registered) {
      Producer producer = registered.producer();
      return new ListedProducer(
          producer.id(),
          producer.name(),
          registered.cluster(),
          Instant.ofEpochMilli(producer.createdAtMs()));
    }
  }

  /** {@code GET /producer}: the producers that were registered last, of all names or of one. */
  private Reply list(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("cluster", "name", "max_producers"));
    int most = fields.integer("max_producers", 1, MAX_PRODUCERS).orElse(DEFAULT_PRODUCERS);
    List<RegisteredProducer> producers =
        orProblem(
            use.describeProducers(request.rights())
                .listNewest(fields.text("cluster"), fields.text("name"), most));
    return Reply.json(
        200, new ListedProducers(producers.stream().map(ListedProducer::of).toList()));
  }
}
