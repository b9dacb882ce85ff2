package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.consumer.ConsumerDescription;
import io.ottla.service.consumer.ConsumerSettings;
import io.ottla.service.consumer.ConsumerSummary;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.offset.SeekRequest;
import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.state.group.model.StartFrom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The routes of consumers. Thread-safe. */
public final class ConsumerRoutes {
  private static final Set<String> CREATE_FIELDS =
      Set.of(
          "topics", "cluster", "group", "client_id", "from", "session_timeout_ms", "auto_commit");
  private static final long DEFAULT_SESSION_TIMEOUT_MS =
      PollEvents.DEFAULT_SESSION_TIMEOUT.toMillis();
  private static final int DEFAULT_CONSUMERS = 100;
  private static final int MAX_CONSUMERS = 10_000;
  private static final Set<String> KNOWN_OF_OFFSET = Set.of("topic", "partition", "offset");

  private final Services use;

  public ConsumerRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/consumer", this::create).ofNode().needs(CONSUME),
        Route.listing("/consumer", this::list).needs(DESCRIBE),
        Route.listing("/consumer/{id}", this::describe).ofNode().needs(DESCRIBE),
        Route.of("DELETE", "/consumer/{id}", this::delete).ofNode().needs(CONSUME),
        Route.of("POST", "/consumer/{id}/heartbeat", this::heartbeat).ofNode().needs(CONSUME),
        Route.of("POST", "/consumer/{id}/seek", this::seek).ofNode().needs(CONSUME));
  }

  /** {@code POST /consumer}: makes a consumer of one or several topics. */
  private Reply create(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(CREATE_FIELDS);
    List<String> topics = fields.texts("topics");
    if (!fields.has("topics")) {
      throw fields.missing("topics");
    }
    var settings =
        new ConsumerSettings(
            topics,
            fields.startFrom("from").orElse(new StartFrom.Earliest()),
            fields
                .longInteger(
                    "session_timeout_ms",
                    Consumers.MIN_SESSION_TIMEOUT_MS,
                    Consumers.MAX_SESSION_TIMEOUT_MS)
                .orElse(DEFAULT_SESSION_TIMEOUT_MS),
            fields.bool("auto_commit").orElse(true));
    var wanted =
        new Consumers.NewConsumer(
            fields.text("cluster"), fields.text("group"), settings, request.memberClient(fields));
    return Reply.json(201, orProblem(use.consumers(request.rights()).create(wanted)));
  }

  record ListedConsumers(List<ListedConsumer> consumers) {}

  /**
   * A consumer in the list.
   *
   * @param clientId null if the consumer gave no name
   * @param address null if it is not known
   */
  record ListedConsumer(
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
    static ListedConsumer of(ConsumerSummary consumer) {
      return new ListedConsumer(
          consumer.memberId(),
          consumer.consumerId(),
          consumer.group(),
          consumer.cluster(),
          consumer.protocol(),
          consumer.client().id(),
          consumer.client().address(),
          consumer.active(),
          Instant.ofEpochMilli(consumer.lastSeenMs()),
          consumer.topics(),
          consumer.partitions());
    }
  }

  /** {@code GET /consumer}: the consumers that were seen last, of all groups or of one. */
  private Reply list(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("cluster", "group", "max_consumers"));
    int most = fields.integer("max_consumers", 1, MAX_CONSUMERS).orElse(DEFAULT_CONSUMERS);
    List<ConsumerSummary> consumers =
        orProblem(
            use.describeConsumers(request.rights())
                .listRecent(fields.text("cluster"), fields.text("group"), most));
    return Reply.json(
        200, new ListedConsumers(consumers.stream().map(ListedConsumer::of).toList()));
  }

  /** {@code GET /consumer/{id}}: one consumer. */
  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    ConsumerDescription consumer =
        orProblem(use.describeConsumers(request.rights()).describe(consumerId(request)));
    return Reply.json(200, ConsumerJson.of(consumer));
  }

  /** {@code DELETE /consumer/{id}}: takes a consumer out of its group and forgets it. */
  private Reply delete(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    orProblem(use.consumers(request.rights()).delete(consumerId(request)));
    return Reply.noContent();
  }

  /** {@code POST /consumer/{id}/heartbeat}: keeps a consumer's session alive. */
  private Reply heartbeat(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    return Reply.json(
        200, orProblem(use.consumers(request.rights()).heartbeat(consumerId(request))));
  }

  /** {@code POST /consumer/{id}/seek}: moves a consumer's positions. */
  private Reply seek(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("offsets", "to"));
    long consumerId = consumerId(request);
    Optional<StartFrom> to = fields.startFrom("to");
    if (to.isPresent() == fields.has("offsets")) {
      throw InvalidJsonException.field("to", "Either \"to\" or \"offsets\" says where to.");
    }
    SeekRequest wanted =
        to.isPresent()
            ? new SeekRequest.To(consumerId, to.get())
            : new SeekRequest.Offsets(consumerId, OffsetRoutes.offsets(fields, KNOWN_OF_OFFSET));
    return Reply.json(200, orProblem(use.seekConsumer(request.rights()).seek(wanted)));
  }

  private static long consumerId(Request request) throws InvalidJsonException {
    return request
        .pathNumber(0, 18)
        .orElseThrow(
            () -> InvalidJsonException.field("id", "A consumer's \"id\" is a number from 1."));
  }
}
