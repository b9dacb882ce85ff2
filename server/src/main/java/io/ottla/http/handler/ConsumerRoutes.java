package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.content.filter.Filter;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Owner;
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

/** Routes that manage consumers. Thread-safe. */
public final class ConsumerRoutes {
  private static final Paging PAGING = new Paging("consumers");
  private static final Set<String> CREATE_FIELDS =
      Set.of(
          "topics",
          "cluster",
          "group",
          "client_id",
          "from",
          "session_timeout_ms",
          "auto_commit",
          "filter");
  private static final long DEFAULT_SESSION_TIMEOUT_MS =
      PollEvents.DEFAULT_SESSION_TIMEOUT.toMillis();
  private static final Set<String> OFFSET_FIELDS = Set.of("topic", "partition", "offset");

  private final Services services;

  public ConsumerRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/consumer", this::create).onAnyNode().requires(CONSUME),
        Route.listing("/consumer", this::list).filtered(),
        Route.listing("/consumer/{id}", this::describe).onAnyNode().requires(DESCRIBE),
        Route.of("DELETE", "/consumer/{id}", this::delete).onAnyNode().requires(CONSUME),
        Route.of("POST", "/consumer/{id}/heartbeat", this::heartbeat).onAnyNode().requires(CONSUME),
        Route.of("POST", "/consumer/{id}/seek", this::seek).onAnyNode().requires(CONSUME));
  }

  /** {@code POST /consumer}: creates a consumer subscribed to one or more topics. */
  private Reply create(Request request) {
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
            fields.bool("auto_commit").orElse(true),
            fields.filter().map(Filter::text));
    var newConsumer =
        new Consumers.NewConsumer(
            fields.text("cluster"), fields.text("group"), settings, request.memberClient(fields));
    return Reply.json(201, services.consumers(request.permissions()).create(newConsumer));
  }

  record ConsumerListJson(List<ConsumerSummaryJson> consumers, Optional<String> nextCursor) {}

  /**
   * An entry in the consumer list.
   *
   * @param clientId empty if the consumer did not set a client id
   * @param address empty if unknown
   */
  record ConsumerSummaryJson(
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
      int partitions,
      Optional<String> owner) {
    static ConsumerSummaryJson of(ConsumerSummary consumer) {
      return new ConsumerSummaryJson(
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
          consumer.partitions(),
          consumer.owner().map(Owner::id));
    }
  }

  /** {@code GET /consumer}: lists the consumers, optionally of one group. */
  private Reply list(Request request) {
    Fields fields = request.fields(Set.of("cluster", "group", "limit", "cursor"));
    Page<ConsumerSummaryJson> page =
        services
            .describeConsumers(request.permissions())
            .list(request.listedCluster(fields), fields.text("group"), PAGING.parse(fields))
            .map(ConsumerSummaryJson::of);
    return Reply.json(200, new ConsumerListJson(page.items(), PAGING.nextCursor(page)));
  }

  /** {@code GET /consumer/{id}}: describes a consumer. */
  private Reply describe(Request request) {
    request.fields(Set.of());
    ConsumerDescription consumer =
        services.describeConsumers(request.permissions()).describe(consumerId(request));
    return Reply.json(200, ConsumerJson.of(consumer));
  }

  /** {@code DELETE /consumer/{id}}: removes a consumer from its group and deletes it. */
  private Reply delete(Request request) {
    request.fields(Set.of());
    services.consumers(request.permissions()).delete(consumerId(request));
    return Reply.noContent();
  }

  /** {@code POST /consumer/{id}/heartbeat}: keeps a consumer's session alive. */
  private Reply heartbeat(Request request) {
    request.fields(Set.of());
    return Reply.json(
        200, services.consumers(request.permissions()).heartbeat(consumerId(request)));
  }

  /** {@code POST /consumer/{id}/seek}: moves a consumer's positions. */
  private Reply seek(Request request) {
    Fields fields = request.fields(Set.of("offsets", "to"));
    long consumerId = consumerId(request);
    Optional<StartFrom> to = fields.startFrom("to");
    if (to.isPresent() ? fields.hasNonEmpty("offsets") : !fields.has("offsets")) {
      throw ServiceException.invalid("to", "Exactly one of \"to\" and \"offsets\" is required.");
    }
    SeekRequest seekRequest =
        to.isPresent()
            ? new SeekRequest.To(consumerId, to.get())
            : new SeekRequest.Offsets(consumerId, OffsetRoutes.parseOffsets(fields, OFFSET_FIELDS));
    return Reply.json(200, services.seekConsumer(request.permissions()).seek(seekRequest));
  }

  static long consumerId(Request request) {
    return request
        .pathNumber(0, 18)
        .orElseThrow(() ->
            ServiceException.invalid("id", "The consumer \"id\" must be a positive integer."));
  }
}
