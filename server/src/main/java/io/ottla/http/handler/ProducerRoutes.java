package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.OPERATE;
import static io.ottla.security.authorization.Action.PRODUCE;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Page;
import io.ottla.security.authorization.Owner;
import io.ottla.service.Services;
import io.ottla.service.produce.DescribeProducers.RegisteredProducer;
import io.ottla.state.metadata.Producer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Routes that register, list and delete producers. Thread-safe. */
public final class ProducerRoutes {
  private static final Paging PAGING = new Paging("producers");
  private static final Pattern OWNER = Pattern.compile("anonymous|[a-z]+:[ -~]+");

  /** Longer than clients retry a batch by default. */
  private static final long DEFAULT_IDLE_MS = 600_000;

  private final Services services;

  public ProducerRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/producer", this::register).onAnyNode().requires(PRODUCE),
        Route.of("GET", "/producer", this::list).filtered(),
        Route.of("DELETE", "/producer", this::delete).requires(OPERATE));
  }

  record ProducerJson(long producerId, String name) {}

  /** {@code POST /producer}: registers a producer. Every call allocates a new producer id. */
  private Reply register(Request request) {
    Fields fields = request.fields(Set.of("name", "cluster"));
    Producer producer =
        services
            .registerProducer(request.permissions())
            .register(fields.text("cluster"), fields.requiredText("name"));
    return Reply.json(201, new ProducerJson(producer.id(), producer.name()));
  }

  record ProducerListJson(List<ProducerEntryJson> producers, Optional<String> nextCursor) {}

  /** An entry in the producer list. */
  record ProducerEntryJson(
      long producerId, String name, String cluster, Instant createdAt, String owner) {
    static ProducerEntryJson of(RegisteredProducer registration) {
      Producer producer = registration.producer();
      return new ProducerEntryJson(
          producer.id(),
          producer.name(),
          registration.cluster(),
          Instant.ofEpochMilli(producer.createdAtMs()),
          producer.owner().id());
    }
  }

  /** {@code GET /producer}: lists the registered producers, newest first. */
  private Reply list(Request request) {
    Fields fields = request.fields(Set.of("cluster", "name", "limit", "cursor"));
    Page<ProducerEntryJson> page =
        services
            .describeProducers(request.permissions())
            .list(request.listedCluster(fields), fields.text("name"), PAGING.parse(fields))
            .map(ProducerEntryJson::of);
    return Reply.json(200, new ProducerListJson(page.items(), PAGING.nextCursor(page)));
  }

  record DeletedProducersJson(int deleted) {}

  /** {@code DELETE /producer}: deletes the idle producers of one owner. */
  private Reply delete(Request request) {
    Fields fields = request.fields(Set.of("cluster", "owner", "idle_ms"));
    String owner = fields.requiredText("owner");
    if (!OWNER.matcher(owner).matches() || owner.length() > Owner.MAX_CHARS) {
      throw fields.invalid("owner", "must be an owner as shown by GET /limits, such as token:app");
    }
    Duration minIdle =
        Duration.ofMillis(fields.longInteger("idle_ms", 0, Long.MAX_VALUE).orElse(DEFAULT_IDLE_MS));
    int deleted =
        services.deleteProducers().delete(fields.text("cluster"), new Owner(owner), minIdle);
    return Reply.json(200, new DeletedProducersJson(deleted));
  }
}
