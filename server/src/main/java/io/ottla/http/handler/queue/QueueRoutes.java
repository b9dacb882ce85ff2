package io.ottla.http.handler.queue;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.security.authorization.Action;
import io.ottla.service.Services;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.Webhook;
import io.ottla.state.queue.QueueState.QueueCounts;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** The routes that create, describe, change and delete queues. Thread-safe. */
public final class QueueRoutes {
  private final Services use;

  public QueueRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/queue", this::create).needs(OPERATE),
        Route.listing("/queue", this::list).needs(DESCRIBE),
        Route.listing("/queue/{name}", this::describe).needs(DESCRIBE),
        Route.of("PATCH", "/queue/{name}", this::alter).needs(OPERATE),
        Route.of("DELETE", "/queue/{name}", this::delete).needs(OPERATE));
  }

  record ListedQueues(List<QueueJson> queues) {}

  @JsonPropertyOrder({"name", "cluster", "topics", "sums"})
  record QueueJson(
      String name,
      String cluster,
      List<String> topics,
      int leaseMs,
      int maxDeliveries,
      boolean ordered,
      boolean paused,
      boolean webhook,
      @JsonUnwrapped CountsJson sums,
      Map<String, CountsJson> byTopic) {
    static QueueJson of(ServedQueue served) throws ProblemException {
      Map<String, CountsJson> byTopic = new LinkedHashMap<>();
      Queue queue = orProblem(served.awaitReady()).queue();
      for (Topic topic : served.topics()) {
        byTopic.put(topic.name(), CountsJson.of(served.forTopic(topic)));
      }
      QueueSettings settings = queue.settings();
      return new QueueJson(
          queue.name(),
          served.cluster().name(),
          List.copyOf(byTopic.keySet()),
          settings.leaseMs(),
          settings.maxDeliveries(),
          settings.ordered(),
          settings.paused(),
          queue.webhook().isPresent(),
          CountsJson.of(served),
          byTopic);
    }
  }

  record CountsJson(
      @JsonProperty("new") long fresh,
      long inFlight,
      long waiting,
      long dead,
      long accepted,
      long expired,
      Optional<Instant> oldestAt,
      boolean failing) {
    static CountsJson of(ServedQueue queue) throws ProblemException {
      QueueCounts n = orProblem(queue.counts());
      return new CountsJson(
          n.ready(),
          n.inFlight(),
          n.waiting(),
          n.dead(),
          n.accepted(),
          n.expired(),
          queue.oldestPendingTime(),
          n.failing());
    }
  }

  private Reply create(Request request) throws InvalidJsonException, ProblemException {
    Fields fields =
        request.fields(
            Set.of("name", "cluster", "topics", "from", "lease_ms", "max_deliveries", "ordered"));
    QueueSettings usual = QueueSettings.defaults(QueueSettings.EARLIEST);
    return Reply.json(
        201,
        QueueJson.of(
            create(use.queues(request.rights(), OPERATE), fields, usual, Optional.empty())));
  }

  static ServedQueue create(
      Queues queues, Fields fields, QueueSettings usual, Optional<Webhook> webhook)
      throws InvalidJsonException, ProblemException {
    String name = fields.requiredText("name");
    List<String> topics = fields.texts("topics");
    if (topics.isEmpty() || topics.size() > Queues.MAX_TOPICS) {
      throw fields.invalid("topics", "must list 1 to " + Queues.MAX_TOPICS + " topics");
    }
    QueueSettings settings = settings(fields).apply(usual);
    return orProblem(queues.create(fields.text("cluster"), name, topics, settings, webhook));
  }

  /** Reads the settings that a request names. All others stay as they are. */
  static UnaryOperator<QueueSettings> settings(Fields fields) throws InvalidJsonException {
    Optional<Long> fromMs = fields.startFrom("from").map(QueueRoutes::fromMs);
    var leaseMs =
        fields.integer("lease_ms", QueueSettings.MIN_LEASE_MS, QueueSettings.MAX_LEASE_MS);
    var deliveries = fields.integer("max_deliveries", 1, QueueSettings.MAX_DELIVERIES_LIMIT);
    Optional<Boolean> ordered = fields.bool("ordered");
    Optional<Boolean> paused = fields.bool("paused");
    return old ->
        new QueueSettings(
            fromMs.orElse(old.fromMs()),
            leaseMs.orElse(old.leaseMs()),
            deliveries.orElse(old.maxDeliveries()),
            ordered.orElse(old.ordered()),
            paused.orElse(old.paused()));
  }

  private static long fromMs(StartFrom from) {
    return switch (from) {
      case StartFrom.Earliest _ -> QueueSettings.EARLIEST;
      case StartFrom.Latest _ -> QueueSettings.LATEST;
      case StartFrom.At(long timestampMs) -> Math.max(0, timestampMs);
    };
  }

  private Reply list(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    List<QueueJson> queues = new ArrayList<>();
    for (ServedQueue queue : orProblem(use.queues(request.rights(), DESCRIBE).list(cluster))) {
      queues.add(QueueJson.of(queue));
    }
    return Reply.json(200, new ListedQueues(queues));
  }

  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("cluster"));
    return Reply.json(200, QueueJson.of(find(use, request, fields, DESCRIBE)));
  }

  private Reply alter(Request request) throws InvalidJsonException, ProblemException {
    Fields fields =
        request.fields(Set.of("cluster", "lease_ms", "max_deliveries", "ordered", "paused"));
    UnaryOperator<QueueSettings> change = settings(fields);
    ServedQueue queue = find(use, request, fields, OPERATE);
    if (fields.has("lease_ms") && queue.queue().webhook().isPresent()) {
      throw fields.invalid("lease_ms", "is fixed for a webhook");
    }
    Queues queues = use.queues(request.rights(), OPERATE);
    var altered = queues.alter(queue, old -> old.with(change.apply(old.settings())));
    return Reply.json(200, QueueJson.of(orProblem(altered)));
  }

  private Reply delete(Request request) throws InvalidJsonException, ProblemException {
    ServedQueue queue = find(use, request, request.fields(Set.of("cluster")), OPERATE);
    orProblem(use.queues(request.rights(), OPERATE).delete(queue));
    return Reply.noContent();
  }

  /** Finds the queue that the path names. */
  static ServedQueue find(Services use, Request request, Fields fields, Action action)
      throws InvalidJsonException, ProblemException {
    return orProblem(
        use.queues(request.rights(), action)
            .find(fields.text("cluster"), request.pathParameter(0)));
  }
}
