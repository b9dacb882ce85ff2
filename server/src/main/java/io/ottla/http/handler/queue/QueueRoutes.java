package io.ottla.http.handler.queue;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.MANAGE_QUEUE;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.queue.QueueHealth;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.ThrottledQueues;
import io.ottla.service.resource.ManifestFields;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.DeliverySettings;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.QueueOrder;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.Webhook;
import io.ottla.state.queue.QueueActivity.LastSeen;
import io.ottla.state.queue.QueueCounts;
import io.ottla.state.queue.RetryPolicy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Routes that create, describe, alter and delete queues. Thread-safe. */
public final class QueueRoutes {
  private static final Paging PAGING = new Paging("queues");
  private final Services services;

  public QueueRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/queue", this::create).requires(MANAGE_QUEUE),
        Route.listing("/queue", this::list).filtered(),
        Route.listing("/queue/{name}", this::describe).requires(DESCRIBE),
        Route.of("PATCH", "/queue/{name}", this::alter).requires(MANAGE_QUEUE),
        Route.of("DELETE", "/queue/{name}", this::delete).requires(MANAGE_QUEUE));
  }

  record QueueListJson(List<QueueJson> queues, Optional<String> nextCursor) {}

  @JsonPropertyOrder({"name", "cluster", "topics", "sums"})
  public record QueueJson(
      String name,
      String cluster,
      List<String> topics,
      int leaseMs,
      int timeLimitMs,
      int maxDeliveries,
      int retryBackoffMs,
      int retryBackoffMaxMs,
      Optional<String> filter,
      QueueOrder order,
      @JsonUnwrapped DeliveryFields.DeliveryJson delivery,
      boolean paused,
      boolean webhook,
      String owner,
      boolean mayManage,
      QueueHealth status,
      Optional<Instant> lastWorkerAt,
      @JsonUnwrapped CountsJson sums,
      @JsonUnwrapped FailuresJson failures,
      List<QueueKeyRoutes.BlockedKeyJson> blockedKeys,
      @JsonInclude(Include.NON_ABSENT) Optional<Map<String, CountsJson>> byTopic) {
    /** Describes a queue. The response to a change omits the counts by topic. */
    public static QueueJson of(
        Services services, Permissions permissions, ServedQueue servedQueue, boolean isChange) {
      Queue queue = servedQueue.queue();
      QueueSettings settings = queue.settings();
      QueueCounts counts = servedQueue.awaitLeaders(ServedQueue::totalCounts);
      ServedQueue readable = services.queues(permissions, DESCRIBE).readableView(servedQueue);
      FailuresJson failures = FailuresJson.of(servedQueue, readable);
      LastSeen lastSeen = servedQueue.awaitLeaders(ServedQueue::lastSeen);
      return new QueueJson(
          queue.name(),
          servedQueue.cluster().name(),
          servedQueue.topics().stream().map(Topic::name).toList(),
          settings.leaseMs(),
          settings.timeLimitMs(),
          settings.retry().maxDeliveries(),
          settings.retry().backoffMs(),
          settings.retry().backoffMaxMs(),
          settings.filter(),
          settings.order(),
          DeliveryFields.DeliveryJson.of(servedQueue, counts),
          settings.paused(),
          queue.webhook().isPresent(),
          queue.owner().id(),
          services.queues(permissions, MANAGE_QUEUE).mayManage(servedQueue),
          servedQueue.awaitLeaders(served -> QueueHealth.of(served, counts)),
          Optional.of(lastSeen.workerMs())
              .filter(timeMs -> timeMs > 0 && queue.webhook().isEmpty())
              .map(Instant::ofEpochMilli),
          CountsJson.of(servedQueue, counts),
          failures,
          QueueKeyRoutes.blockedKeys(services, servedQueue, readable),
          isChange ? Optional.empty() : Optional.of(countsByTopic(servedQueue)));
    }

    private static Map<String, CountsJson> countsByTopic(ServedQueue queue) {
      Map<String, CountsJson> byTopic = new LinkedHashMap<>();
      for (Topic topic : queue.topics()) {
        byTopic.put(topic.name(), CountsJson.of(queue.forTopic(topic)));
      }
      return byTopic;
    }
  }

  /** A changed queue or webhook, with the filter that the change has replaced or removed. */
  @JsonPropertyOrder("current")
  public record AlteredJson(
      @JsonUnwrapped Record current,
      @JsonInclude(Include.NON_ABSENT) Optional<String> previousFilter) {
    public static AlteredJson of(Record current, ServedQueue before, ServedQueue after) {
      Optional<String> filter = before.queue().settings().filter();
      return new AlteredJson(
          current, filter.filter(_ -> !filter.equals(after.queue().settings().filter())));
    }
  }

  record CountsJson(
      long ready,
      long inFlight,
      long scheduled,
      long retrying,
      long blocked,
      long unscanned,
      long dead,
      long accepted,
      long cancelled,
      long discarded,
      long expired,
      long aborted,
      long dropped,
      long filtered,
      long filterErrors,
      boolean stalled,
      Optional<Instant> oldestAt) {
    static CountsJson of(ServedQueue queue) {
      return of(queue, queue.awaitLeaders(ServedQueue::counts));
    }

    static CountsJson of(ServedQueue queue, QueueCounts counts) {
      return new CountsJson(
          counts.ready(),
          counts.inFlight(),
          counts.scheduled(),
          counts.retrying(),
          counts.blocked(),
          counts.scanOrNone().unscanned(),
          counts.dead(),
          counts.accepted(),
          counts.cancelled(),
          counts.discarded(),
          counts.expired(),
          counts.aborted(),
          counts.dropped(),
          counts.scanOrNone().filtered(),
          counts.scanOrNone().filterErrors(),
          counts.stalledPartitions() > 0,
          queue.awaitLeaders(ServedQueue::oldestPendingTime));
    }
  }

  private Reply create(Request request) {
    Fields fields =
        request.fields(
            withSharedFields(
                "name",
                "cluster",
                "topics",
                "from",
                "lease_ms",
                "time_limit_ms",
                "filter",
                "order"));
    QueueSettings defaults = QueueSettings.defaults(QueueSettings.EARLIEST);
    Queues queues = services.queues(request.permissions(), MANAGE_QUEUE);
    return Reply.json(
        201, toSavedJson(request, create(queues, fields, defaults, Optional.empty())));
  }

  private QueueJson toSavedJson(Request request, ServedQueue saved) {
    return describeSaved(
        saved, queue -> QueueJson.of(services, request.permissions(), queue, true));
  }

  public static ServedQueue create(
      Queues queues, Fields fields, QueueSettings defaults, Optional<Webhook> webhook) {
    String name = fields.requiredText("name");
    List<String> topics = parseTopics(fields);
    QueueSettings settings = Queues.initialSettings(defaults, parseSettingsUpdate(fields));
    return queues.create(fields.text("cluster"), name, topics, settings, webhook);
  }

  /** Describes a changed queue once it is ready. Any error says that the change was saved. */
  public static <T extends Record> T describeSaved(
      ServedQueue saved, Function<ServedQueue, T> describe) {
    try {
      return describe.apply(saved.awaitReady());
    } catch (ServiceException e) {
      String context = saved.queue().name() + " was saved, but not all of its partitions are ready";
      throw e.error().withContext(context).exception();
    }
  }

  /**
   * Returns a function that applies the settings in the request and leaves the others unchanged.
   */
  public static UnaryOperator<QueueSettings> parseSettingsUpdate(Fields fields) {
    Optional<Long> fromMs = parseFrom(fields);
    var leaseMs =
        fields.integer("lease_ms", QueueSettings.MIN_LEASE_MS, QueueSettings.MAX_LEASE_MS);
    var timeLimitMs = fields.integer("time_limit_ms", 0, QueueSettings.MAX_TIME_LIMIT_MS);
    if (timeLimitMs.orElse(0) > 0 && timeLimitMs.getAsInt() < QueueSettings.MIN_LEASE_MS) {
      throw fields.invalid("time_limit_ms", "must be at least 1000, or 0 for no limit");
    }
    var maxDeliveries = fields.integer("max_deliveries", 1, RetryPolicy.MAX_DELIVERIES_LIMIT);
    var backoffMs = fields.integer("retry_backoff_ms", 0, RetryPolicy.BACKOFF_LIMIT_MS);
    var backoffMaxMs = fields.integer("retry_backoff_max_ms", 0, RetryPolicy.BACKOFF_LIMIT_MS);
    Optional<QueueOrder> order = fields.oneOf("order", QueueOrder.values(), QueueOrder::text);
    Optional<String> filter = fields.isNull("filter") ? Optional.of("") : fields.text("filter");
    Optional<Boolean> paused = fields.bool("paused");
    Optional<Boolean> isStrict = fields.bool(ManifestFields.STRICT_FILTER);
    UnaryOperator<DeliverySettings> delivery = DeliveryFields.parseUpdate(fields);
    return current -> {
      Optional<String> newFilter = filter.or(current::filter).filter(text -> !text.isEmpty());
      boolean staysStrict = newFilter.equals(current.filter()) && !current.missingIsNull();
      RetryPolicy retry = current.retry();
      return new QueueSettings(
          fromMs.orElse(current.fromMs()),
          leaseMs.orElse(current.leaseMs()),
          new RetryPolicy(
              maxDeliveries.orElse(retry.maxDeliveries()),
              backoffMs.orElse(retry.backoffMs()),
              backoffMaxMs.orElse(retry.backoffMaxMs())),
          order.orElse(current.order()),
          paused.orElse(current.paused()),
          newFilter,
          timeLimitMs.orElse(current.timeLimitMs()),
          !isStrict.orElse(staysStrict),
          Optional.of(delivery.apply(current.delivery())));
    };
  }

  /** Returns the given field names together with those of the retry policy and the limits. */
  public static Set<String> withSharedFields(String... names) {
    Set<String> fields = new HashSet<>(List.of(names));
    fields.addAll(List.of("max_deliveries", "retry_backoff_ms", "retry_backoff_max_ms"));
    fields.addAll(DeliveryFields.NAMES);
    return fields;
  }

  public static List<String> parseTopics(Fields fields) {
    List<String> topics = fields.texts("topics");
    if (topics.isEmpty() || topics.size() > Queues.MAX_TOPICS) {
      throw fields.invalid("topics", "must list 1 to " + Queues.MAX_TOPICS + " topics");
    }
    return topics;
  }

  /** Returns the {@code owner} field, or empty if it is absent. */
  public static Optional<Owner> parseOwner(Fields fields) {
    Optional<String> text = fields.text("owner");
    Optional<Owner> owner = text.flatMap(Owner::parse);
    if (text.isPresent() && owner.isEmpty()) {
      throw fields.invalid("owner", "must be an owner as shown by GET /caller, such as token:shop");
    }
    return owner;
  }

  private static Optional<Long> parseFrom(Fields fields) {
    return fields.startFrom("from").map(QueueRoutes::fromMs);
  }

  private static long fromMs(StartFrom from) {
    return switch (from) {
      case StartFrom.Earliest _ -> QueueSettings.EARLIEST;
      case StartFrom.Latest _ -> QueueSettings.LATEST;
      case StartFrom.At(long timestampMs) -> Math.max(0, timestampMs);
    };
  }

  private Reply list(Request request) {
    Fields fields = request.fields(Set.of("cluster", "topic", "webhooks", "limit", "cursor"));
    Optional<String> topic = fields.text("topic");
    boolean includesWebhooks = fields.bool("webhooks").orElse(true);
    List<ServedQueue> selected =
        services
            .queues(request.permissions(), DESCRIBE)
            .list(request.listedCluster(fields))
            .stream()
            .filter(queue -> includesWebhooks || queue.queue().webhook().isEmpty())
            .filter(queue -> topic.isEmpty() || queue.partition(topic.get(), 0).isPresent())
            .toList();
    Page<ServedQueue> page = PAGING.parse(fields).select(selected.stream(), QueueRoutes::sortKey);
    List<QueueJson> queues = new ArrayList<>();
    for (ServedQueue queue : ServedQueue.batched(page.items())) {
      try {
        queues.add(QueueJson.of(services, request.permissions(), queue, false));
      } catch (ServiceException e) {
        // A queue that was deleted meanwhile is omitted.
        if (queue.refresh().isPresent()) {
          throw e;
        }
      }
    }
    return Reply.json(200, new QueueListJson(queues, PAGING.nextCursor(page)));
  }

  /** Returns the key by which queues and webhooks are listed. */
  public static String sortKey(ServedQueue queue) {
    return PageRequest.keyOf(queue.cluster().name(), queue.queue().name());
  }

  private Reply describe(Request request) {
    Fields fields = request.fields(Set.of("cluster"));
    return Reply.json(
        200,
        QueueJson.of(
            services,
            request.permissions(),
            findQueue(services, request, fields, DESCRIBE),
            false));
  }

  private Reply alter(Request request) {
    Fields fields =
        request.fields(
            withSharedFields(
                "cluster",
                "lease_ms",
                "time_limit_ms",
                "filter",
                "order",
                "paused",
                "topics",
                "owner",
                "from",
                "force",
                "dry_run",
                "confirm"));
    UnaryOperator<QueueSettings> update = parseSettingsUpdate(fields);
    ServedQueue queue = findQueue(services, request, fields, MANAGE_QUEUE);
    for (String field : List.of("lease_ms", "time_limit_ms")) {
      if (fields.has(field) && queue.queue().webhook().isPresent()) {
        throw fields.invalid(field, "cannot be changed for a webhook");
      }
    }
    Queues queues = services.queues(request.permissions(), MANAGE_QUEUE);
    Optional<Owner> owner = parseOwner(fields);
    UnaryOperator<Queue> change =
        current ->
            current.with(update.apply(current.settings())).with(owner.orElse(current.owner()));
    return Plans.reply(
        fields,
        consent -> {
          ServedQueue saved = alter(queues, queue, fields, change, consent);
          if (fields.bool("paused").equals(Optional.of(false))) {
            ThrottledQueues.endHold(saved);
          }
          return Reply.json(200, AlteredJson.of(toSavedJson(request, saved), queue, saved));
        });
  }

  /** Applies a change, and the fields {@code topics} and {@code from}. */
  public static ServedQueue alter(
      Queues queues,
      ServedQueue queue,
      Fields fields,
      UnaryOperator<Queue> change,
      Consent consent) {
    Optional<Long> fromMs = parseFrom(fields);
    if (fields.has("topics")) {
      // The queue keeps its own start position.
      UnaryOperator<Queue> keepingStart =
          current -> {
            Queue changed = change.apply(current);
            return changed.with(changed.settings().withFromMs(current.settings().fromMs()));
          };
      return queues.alter(
          fields.text("cluster"),
          queue,
          new Queues.Subscription(parseTopics(fields), fromMs),
          keepingStart,
          consent);
    }
    if (fromMs.isPresent()) {
      throw fields.invalid("from", "applies to added topics, so it requires \"topics\"");
    }
    return queues.alterAndSubscribe(queue, Queues.Subscription.to(List.of()), change, consent);
  }

  private Reply delete(Request request) {
    Fields fields = request.fields(Plans.fields("cluster", "force"));
    Queues queues = services.queues(request.permissions(), MANAGE_QUEUE);
    return Plans.noContent(
        fields,
        consent -> queues.delete(findQueue(services, request, fields, MANAGE_QUEUE), consent));
  }

  /** Looks up the queue named in the path and authorizes the action on it. */
  public static ServedQueue findQueue(
      Services services, Request request, Fields fields, Action action) {
    return services
        .queues(request.permissions(), action)
        .find(fields.text("cluster"), request.pathParameter(0));
  }
}
