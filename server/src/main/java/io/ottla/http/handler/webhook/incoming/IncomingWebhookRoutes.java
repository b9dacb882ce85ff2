package io.ottla.http.handler.webhook.incoming;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.webhook.incoming.IncomingWebhookUpdate;
import io.ottla.service.webhook.incoming.IncomingWebhooks.WebhookRef;
import io.ottla.service.webhook.incoming.RequestSummary;
import io.ottla.state.metadata.IncomingWebhook;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** The routes of incoming webhooks. No response contains a secret. Thread-safe. */
public final class IncomingWebhookRoutes {
  private static final Paging PAGING = new Paging("incoming-webhooks");
  private static final Set<String> CLUSTER_FIELD = Set.of("cluster");

  /** Enough for the largest event that a topic can allow. */
  private static final int MAX_BODY_BYTES = 4 << 20;

  static final int MAX_HANDSHAKE_BYTES = 1024;

  private final Services services;

  public IncomingWebhookRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    var ingest = new Route.BodyHandler.Buffered(new PostIngest(services), MAX_BODY_BYTES);
    var handshake = new Route.BodyHandler.Buffered(this::handshake, MAX_HANDSHAKE_BYTES);
    return List.of(
        Route.of("POST", "/incoming-webhook", this::create).requires(OPERATE),
        Route.listing("/incoming-webhook", this::list).filtered(),
        Route.listing("/incoming-webhook/{name}", this::describe).requires(DESCRIBE),
        Route.of("PATCH", "/incoming-webhook/{name}", this::alter).requires(OPERATE),
        Route.of("DELETE", "/incoming-webhook/{name}", this::delete).requires(OPERATE),
        Route.of("POST", "/ingest/{name}", Map.of(MediaType.ANY, ingest))
            .allowAnonymous()
            .onAnyNode(),
        Route.of("OPTIONS", "/ingest/{name}", Map.of(MediaType.ANY, handshake))
            .allowAnonymous()
            .onAnyNode());
  }

  /**
   * Consents to deliveries (CloudEvents, "HTTP 1.1 Web Hooks for Event Delivery", section 4). Every
   * sender gets consent, because each of its requests is verified.
   */
  private Reply handshake(Request request) {
    if (request.headers().first("WebHook-Request-Origin").isEmpty()) {
      return Reply.allow(List.of("OPTIONS", "POST"));
    }
    Optional<String> cluster = Optional.ofNullable(request.query().get("cluster"));
    services.incomingWebhooks().find(Permissions.ALL, cluster, request.pathParameter(0));
    return Reply.text("")
        .withHeader("Allow", "OPTIONS, POST")
        .withHeader("WebHook-Allowed-Origin", "*")
        .withHeader("WebHook-Allowed-Rate", "*");
  }

  record IncomingWebhookJson(
      String name,
      String cluster,
      String topic,
      boolean topicExists,
      String path,
      String verification,
      Optional<String> signatureHeader,
      Optional<String> signatureEncoding,
      Optional<String> idFrom,
      Optional<String> keyFrom,
      List<String> keepHeaders,
      Optional<Integer> toleranceMs,
      Optional<Instant> previousSecretExpiresAt,
      long accepted,
      long repeatedCount,
      long rejected,
      Optional<Instant> lastAcceptedAt,
      List<RejectionJson> recentRejections) {}

  record RejectionJson(Instant at, int status, String code, String detail) {
    static RejectionJson of(RequestSummary.Rejection rejection) {
      return new RejectionJson(
          Instant.ofEpochMilli(rejection.timeMs()),
          rejection.status(),
          rejection.code(),
          rejection.detail());
    }
  }

  record IncomingWebhookListJson(
      List<IncomingWebhookJson> incomingWebhooks, Optional<String> nextCursor) {}

  private Reply create(Request request) {
    Fields fields = request.fields(IncomingWebhookFields.CREATION.and(CLUSTER_FIELD));
    String name = fields.requiredText("name");
    if (!fields.has("topic")) {
      throw fields.missing("topic");
    }
    WebhookRef created =
        services
            .incomingWebhooks()
            .create(fields.text("cluster"), name, IncomingWebhookFields.parse(fields));
    return Reply.json(201, toJson(created, RequestSummary.EMPTY));
  }

  private Reply list(Request request) {
    Fields fields = request.fields(Set.of("cluster", "topic", "limit", "cursor"));
    Optional<String> topic = fields.text("topic");
    List<WebhookRef> matches =
        services
            .incomingWebhooks()
            .list(request.permissions(), request.listedCluster(fields))
            .stream()
            .filter(ref -> topic.map(ref.webhook().topic()::equals).orElse(true))
            .toList();
    Page<WebhookRef> page =
        PAGING
            .parse(fields)
            .select(
                matches.stream(),
                ref -> PageRequest.keyOf(ref.cluster().name(), ref.webhook().name()));
    return Reply.json(
        200, new IncomingWebhookListJson(withStatistics(page.items(), 1), PAGING.nextCursor(page)));
  }

  private Reply describe(Request request) {
    return reply(find(request, request.fields(CLUSTER_FIELD)));
  }

  private Reply alter(Request request) {
    Fields fields = request.fields(IncomingWebhookFields.UPDATE.and(CLUSTER_FIELD));
    IncomingWebhookUpdate update = IncomingWebhookFields.parse(fields);
    WebhookRef ref = find(request, fields);
    String name = ref.webhook().name();
    return reply(
        services.incomingWebhooks().alter(fields.text("cluster"), ref.cluster(), name, update));
  }

  private Reply delete(Request request) {
    WebhookRef ref = find(request, request.fields(CLUSTER_FIELD));
    services.incomingWebhooks().delete(ref.cluster(), ref.webhook().name());
    return Reply.noContent();
  }

  private WebhookRef find(Request request, Fields fields) {
    return services
        .incomingWebhooks()
        .find(request.permissions(), fields.text("cluster"), request.pathParameter(0));
  }

  private Reply reply(WebhookRef ref) {
    return Reply.json(200, withStatistics(List.of(ref), RequestSummary.MAX_REJECTIONS).getFirst());
  }

  private List<IncomingWebhookJson> withStatistics(List<WebhookRef> refs, int maxRejections) {
    List<UUID> ids = refs.stream().map(ref -> ref.webhook().id()).toList();
    Map<UUID, RequestSummary> summaries =
        services.incomingWebhooks().statistics().onAllNodes(ids, maxRejections);
    return refs.stream()
        .map(ref -> toJson(ref, Objects.requireNonNull(summaries.get(ref.webhook().id()))))
        .toList();
  }

  private IncomingWebhookJson toJson(WebhookRef ref, RequestSummary requests) {
    IncomingWebhook webhook = ref.webhook();
    IncomingWebhook.Secrets secrets = webhook.secrets();
    long nowMs = services.incomingWebhooks().clock().millis();
    return new IncomingWebhookJson(
        webhook.name(),
        ref.cluster().name(),
        webhook.topic(),
        ref.cluster().view().topic(webhook.topic()).isPresent(),
        "/ingest/" + webhook.name() + "?cluster=" + ref.cluster().name(),
        webhook.verification().text(),
        webhook.signature().map(IncomingWebhook.SignatureFormat::header),
        webhook.signature().map(format -> format.encoding().text()),
        webhook.mapping().idFrom(),
        webhook.mapping().keyFrom(),
        webhook.mapping().keepHeaders(),
        Optional.of(webhook.toleranceMs()).filter(_ -> webhook.verification().signsTimestamp()),
        secrets.previousAt(nowMs).map(_ -> Instant.ofEpochMilli(secrets.previousExpiresAtMs())),
        requests.accepted(),
        requests.repeated(),
        requests.rejected(),
        Optional.of(requests.lastAcceptedAtMs())
            .filter(timeMs -> timeMs > 0)
            .map(Instant::ofEpochMilli),
        requests.rejections().stream().map(RejectionJson::of).toList());
  }
}
