package io.ottla.http.handler.webhook;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.MANAGE_WEBHOOK;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.codec.SummaryView;
import io.ottla.http.handler.queue.QueueRoutes;
import io.ottla.http.handler.queue.QueueRoutes.QueueJson;
import io.ottla.http.routing.Deduplication;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.Services;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.webhook.AttemptLogs;
import io.ottla.service.webhook.WebhookState;
import io.ottla.service.webhook.WebhookUpdate;
import io.ottla.service.webhook.Webhooks;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Webhook;
import io.ottla.state.webhook.AttemptQuery;
import io.ottla.state.webhook.AttemptQuery.AttemptPage;
import io.ottla.state.webhook.AttemptQuery.AttemptPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Routes that manage webhooks. A webhook's dead letters are managed through the queue routes.
 * Thread-safe.
 */
public final class WebhookRoutes {
  /** The fields that a webhook has in addition to those of a queue. */
  public static final Set<String> ENDPOINT_FIELDS =
      Set.of("url", "secret", "headers", "forward_headers", "ca_certificate", "restricted");

  private static final Set<String> CLUSTER_FIELD = Set.of("cluster");
  private static final Set<String> LIST_FIELDS =
      Set.of(
          "cluster", "search", "topic", "state", "condition", SummaryView.FIELD, "limit", "cursor");
  private static final Paging WEBHOOKS = new Paging("webhooks");
  private static final Paging ATTEMPTS = new Paging("attempts");

  private final Services services;

  public WebhookRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/webhook", this::create).requires(MANAGE_WEBHOOK),
        Route.listing("/webhook", this::list).filtered(),
        Route.listing("/webhook/{name}", this::describe).requires(DESCRIBE),
        Route.of("PATCH", "/webhook/{name}", this::alter).requires(MANAGE_WEBHOOK),
        Route.of("DELETE", "/webhook/{name}", this::delete).requires(MANAGE_WEBHOOK),
        Route.listing("/webhook/{name}/attempts", this::attempts)
            .deduplicatesBy(Deduplication.ID)
            .requires(DESCRIBE),
        Route.of("POST", "/webhook/{name}/test", this::test).requires(MANAGE_WEBHOOK));
  }

  /**
   * JSON representation of a webhook. The fields from {@code url} to {@code caCertificate} are
   * visible only to principals that may manage it.
   */
  @JsonPropertyOrder("queue")
  record WebhookJson(
      @JsonUnwrapped QueueJson queue,
      Optional<String> url,
      Optional<String> secret,
      Optional<Map<String, String>> headers,
      Optional<String> caCertificate,
      List<String> forwardHeaders,
      boolean restricted,
      boolean strictFilter,
      String state,
      String condition,
      long loggedAttempts,
      Optional<Double> successRate,
      Optional<AttemptJson> lastAttempt) {}

  private WebhookJson toJson(Request request, ServedQueue queue, boolean isChange) {
    return toJson(request, queue, managedQueues(request).revealEndpoints(List.of(queue)), isChange);
  }

  private WebhookJson toJson(
      Request request, ServedQueue queue, Map<UUID, Webhook> endpoints, boolean isChange) {
    Map<UUID, AttemptPage> logs = AttemptLogs.summarize(List.of(queue));
    return toJson(request, queue, services.webhooks().state(queue), logs, endpoints, isChange);
  }

  private WebhookJson toJson(
      Request request,
      ServedQueue queue,
      WebhookState state,
      Map<UUID, AttemptPage> logs,
      Map<UUID, Webhook> endpoints,
      boolean isChange) {
    Webhook webhook = queue.queue().webhook().orElseThrow();
    Optional<Webhook> confidential = Optional.ofNullable(endpoints.get(queue.queue().id()));
    boolean isManager = confidential.isPresent();
    AttemptPage log = logs.getOrDefault(queue.queue().id(), AttemptPage.EMPTY);
    QueueJson queueJson = QueueJson.of(services, request.permissions(), queue, isChange);
    return new WebhookJson(
        queueJson,
        confidential.map(Webhook::url),
        confidential.map(Webhook::secrets).map(List::getFirst),
        confidential.map(Webhook::headers),
        confidential.flatMap(Webhook::caCertificate),
        webhook.forwardHeaders(),
        webhook.restricted(),
        queue.queue().hasStrictFilter(),
        state.text(),
        WebhookSummary.conditionOf(queueJson.status(), state),
        log.total(),
        log.total() == 0 ? Optional.empty() : Optional.of((double) log.succeeded() / log.total()),
        log.newest().stream().findFirst().map(match -> AttemptJson.of(queue, match, isManager)));
  }

  /** Parses the {@link #ENDPOINT_FIELDS}. */
  public static WebhookUpdate parseUpdate(Fields fields) {
    Map<String, String> headers = new HashMap<>();
    for (Map.Entry<String, Optional<String>> header : fields.scalars("headers").entrySet()) {
      if (header.getValue().isEmpty()) {
        throw fields.invalid("headers", "replaces all headers, so it must not contain null");
      }
      headers.put(header.getKey(), header.getValue().get());
    }
    return new WebhookUpdate(
        fields.text("url"),
        fields.text("secret"),
        ifGiven(fields, "headers", headers),
        ifGiven(fields, "forward_headers", fields.texts("forward_headers")),
        ifGiven(fields, "ca_certificate", fields.text("ca_certificate").orElse("")),
        fields.bool("restricted"));
  }

  /** Returns the value of a field for which an explicit null means the same as an empty value. */
  private static <T> Optional<T> ifGiven(Fields fields, String name, T value) {
    return fields.has(name) || fields.isNull(name) ? Optional.of(value) : Optional.empty();
  }

  private static Set<String> withSettingFields(String... names) {
    Set<String> fields = new HashSet<>(QueueRoutes.withSharedFields(names));
    fields.addAll(List.of("cluster", "topics", "order", "filter"));
    fields.addAll(ENDPOINT_FIELDS);
    return fields;
  }

  private Reply create(Request request) {
    Fields fields = request.fields(withSettingFields("name", "from"));
    if (!fields.has("url")) {
      throw fields.missing("url");
    }
    WebhookUpdate update = parseUpdate(fields).madeBy(request.permissions());
    String name = fields.requiredText("name");
    // Before the URL is checked, because the existing webhook may have exemptions that a new one
    // lacks.
    if (ServiceResult.of(() -> managedQueues(request).find(fields.text("cluster"), name))
        .toOptional()
        .isPresent()) {
      throw new ServiceException(ErrorCode.QUEUE_EXISTS, "queue " + name + " already exists");
    }
    if (hasEmptyFilter(fields)) {
      throw Webhooks.emptyFilter();
    }
    Webhook webhook =
        services.webhooks().validate(update, Optional.empty(), services.topics().isDev());
    ServedQueue queue =
        QueueRoutes.create(
            managedQueues(request), fields, Webhooks.DEFAULT_SETTINGS, Optional.of(webhook));
    Map<UUID, Webhook> endpoints = Map.of(queue.queue().id(), webhook);
    return Reply.json(
        201, QueueRoutes.describeSaved(queue, ready -> toJson(request, ready, endpoints, true)));
  }

  /** Returns whether the filter is the empty string, which {@link Webhooks#emptyFilter} rejects. */
  public static boolean hasEmptyFilter(Fields fields) {
    return !fields.isNull("filter") && fields.text("filter").equals(Optional.of(""));
  }

  record WebhookListJson(
      List<WebhookJson> webhooks,
      int total,
      Map<String, Integer> states,
      Optional<WebhookSummary.SummaryJson> summary,
      Optional<String> nextCursor) {}

  private Reply list(Request request) {
    Fields fields = request.fields(LIST_FIELDS);
    Optional<String> wantedState = fields.text("state");
    Optional<String> condition = WebhookSummary.parseCondition(fields);
    boolean isSummary = SummaryView.isRequested(fields);
    if (isSummary && (fields.has("limit") || fields.has("cursor"))) {
      throw fields.invalid(SummaryView.FIELD, "returns only counts, so it has no pages");
    }
    boolean needsSummary = isSummary || condition.isPresent();
    PageRequest requested = WEBHOOKS.parse(fields);
    Map<String, Integer> counts = new LinkedHashMap<>();
    Stream.of(WebhookState.values()).forEach(state -> counts.put(state.text(), 0));
    if (wantedState.isPresent() && !counts.containsKey(wantedState.get())) {
      throw fields.invalid("state", "must be one of " + String.join(", ", counts.keySet()));
    }

    List<ServedQueue> matches = search(request, fields);
    Map<UUID, WebhookState> states = services.webhooks().states(matches);
    Function<ServedQueue, WebhookState> stateOf =
        queue -> Objects.requireNonNull(states.get(queue.queue().id()));
    states.values().forEach(state -> counts.merge(state.text(), 1, Integer::sum));
    Optional<WebhookSummary> summary =
        needsSummary ? Optional.of(WebhookSummary.query(matches, stateOf)) : Optional.empty();
    List<ServedQueue> selected =
        matches.stream()
            .filter(queue -> wantedState.map(stateOf.apply(queue).text()::equals).orElse(true))
            .filter(queue ->
                condition.isEmpty() || summary.orElseThrow().hasCondition(queue, condition.get()))
            .toList();
    Page<ServedQueue> page =
        requested.select(isSummary ? Stream.empty() : selected.stream(), QueueRoutes::sortKey);
    List<ServedQueue> listed = ServedQueue.batched(page.items());
    Map<UUID, AttemptPage> logs = AttemptLogs.summarize(listed);
    Map<UUID, Webhook> endpoints = managedQueues(request).revealEndpoints(listed);
    List<WebhookJson> webhooks = new ArrayList<>();
    for (ServedQueue queue : listed) {
      try {
        webhooks.add(toJson(request, queue, stateOf.apply(queue), logs, endpoints, false));
      } catch (ServiceException e) {
        // A webhook that was deleted meanwhile is omitted.
        if (queue.refresh().isPresent()) {
          throw e;
        }
      }
    }
    return Reply.json(
        200,
        new WebhookListJson(
            webhooks,
            selected.size(),
            counts,
            summary.map(WebhookSummary::toJson),
            WEBHOOKS.nextCursor(page)));
  }

  /** Returns the visible webhooks that match {@code search} and {@code topic}. */
  private List<ServedQueue> search(Request request, Fields fields) {
    String text = fields.text("search").orElse("").toLowerCase(Locale.ROOT);
    Predicate<String> containsText = value -> value.toLowerCase(Locale.ROOT).contains(text);
    Optional<String> topic = fields.text("topic");
    Queues managed = managedQueues(request);
    return services
        .queues(request.permissions(), DESCRIBE)
        .list(request.listedCluster(fields))
        .stream()
        .filter(queue -> queue.queue().webhook().isPresent())
        .filter(queue -> topic.isEmpty() || queue.partition(topic.get(), 0).isPresent())
        .filter(queue ->
            containsText.test(queue.queue().name())
                || (containsText.test(queue.queue().webhook().orElseThrow().url())
                    && managed.mayManage(queue)))
        .toList();
  }

  private Reply describe(Request request) {
    return Reply.json(
        200, toJson(request, find(request, request.fields(CLUSTER_FIELD), DESCRIBE), false));
  }

  private Reply alter(Request request) {
    Fields fields =
        request.fields(
            withSettingFields("paused", "new_secret", "from", "force", "dry_run", "confirm"));
    UnaryOperator<QueueSettings> settingsUpdate = QueueRoutes.parseSettingsUpdate(fields);
    boolean generatesSecret = fields.bool("new_secret").orElse(false);
    if (generatesSecret && fields.has("secret")) {
      throw fields.invalid("new_secret", "cannot be combined with \"secret\"");
    }
    WebhookUpdate given = parseUpdate(fields).madeBy(request.permissions());
    WebhookUpdate update = generatesSecret ? given.withGeneratedSecret() : given;
    ServedQueue queue = find(request, fields, MANAGE_WEBHOOK);
    services.webhooks().validate(update, queue.queue().webhook(), services.topics().isDev());
    UnaryOperator<Queue> change =
        current ->
            current
                .with(settingsUpdate.apply(current.settings()))
                .with(update.applyTo(current.webhook()));
    return Plans.reply(
        fields,
        consent -> {
          ServedQueue saved =
              QueueRoutes.alter(managedQueues(request), queue, fields, change, consent);
          WebhookJson json =
              QueueRoutes.describeSaved(saved, ready -> toJson(request, ready, true));
          return Reply.json(200, QueueRoutes.AlteredJson.of(json, queue, saved));
        });
  }

  private Reply delete(Request request) {
    Fields fields = request.fields(Plans.fields("cluster", "force"));
    return Plans.noContent(
        fields,
        consent -> managedQueues(request).delete(find(request, fields, MANAGE_WEBHOOK), consent));
  }

  record AttemptListJson(List<AttemptJson> attempts, Optional<String> nextCursor) {}

  private Reply attempts(Request request) {
    Fields fields =
        request.fields(
            Set.of("cluster", "outcome", "id", "topic", "partition", "offset", "limit", "cursor"));
    Paging paging = ATTEMPTS.of(request.pathParameter(0));
    AttemptQuery query = parseAttemptQuery(fields, paging);
    // A search by id would reveal the ids of events.
    ServedQueue queue = find(request, fields, fields.has("id") ? MANAGE_WEBHOOK : DESCRIBE);
    boolean isManager = managedQueues(request).mayManage(queue);
    AttemptPage page = AttemptLogs.search(selectPartitions(queue, fields), query);
    Optional<String> next =
        page.total() > page.newest().size()
            ? Optional.of(paging.cursorOf(page.newest().getLast().position().key()))
            : Optional.empty();
    List<AttemptJson> attempts =
        page.newest().stream().map(match -> AttemptJson.of(queue, match, isManager)).toList();
    return Reply.json(200, new AttemptListJson(attempts, next));
  }

  private static AttemptQuery parseAttemptQuery(Fields fields, Paging paging) {
    Optional<String> outcome = fields.text("outcome");
    if (outcome.isPresent() && !Set.of("succeeded", "failed").contains(outcome.get())) {
      throw fields.invalid("outcome", "must be succeeded or failed");
    }
    return new AttemptQuery(
        outcome.map("succeeded"::equals),
        fields.longInteger("offset", 0, Long.MAX_VALUE),
        fields.eventId(),
        paging.parseCursor(fields, AttemptPosition::parse),
        Paging.parseLimit(fields));
  }

  /** Restricts a webhook to the optional {@code topic} and {@code partition}. */
  private static ServedQueue selectPartitions(ServedQueue queue, Fields fields) {
    Optional<String> topic = fields.text("topic");
    OptionalInt number = fields.partition();
    if (topic.isPresent() && queue.partition(topic.get(), 0).isEmpty()) {
      throw fields.invalid("topic", "is not a topic of this webhook");
    }
    ServedQueue selected =
        queue
            .filtered(partition -> topic.isEmpty() || topic.get().equals(partition.topic().name()))
            .filtered(
                partition -> number.isEmpty() || number.getAsInt() == partition.key().partition());
    if (number.isPresent() && selected.partitions().isEmpty()) {
      throw fields.invalid("partition", "does not exist");
    }
    return selected;
  }

  private Reply test(Request request) {
    ServedQueue queue = find(request, request.fields(CLUSTER_FIELD), MANAGE_WEBHOOK);
    return Reply.json(200, AttemptJson.ofTest(services.webhooks().sendTestMessage(queue)));
  }

  private Queues managedQueues(Request request) {
    return services.queues(request.permissions(), MANAGE_WEBHOOK);
  }

  private ServedQueue find(Request request, Fields fields, Action action) {
    ServedQueue queue = QueueRoutes.findQueue(services, request, fields, action);
    if (queue.queue().webhook().isEmpty()) {
      throw new ServiceException(ErrorCode.QUEUE_NOT_FOUND, "this queue is not a webhook");
    }
    return queue;
  }
}
