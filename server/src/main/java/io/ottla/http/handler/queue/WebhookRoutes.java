package io.ottla.http.handler.queue;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.ottla.http.codec.Fields;
import io.ottla.http.handler.queue.QueueRoutes.QueueJson;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.Services;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import io.ottla.service.webhook.Webhooks;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.Webhook;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** The routes of webhooks. Their dead letters have the routes of queues. Thread-safe. */
public final class WebhookRoutes {
  private static final Set<String> CLUSTER = Set.of("cluster");

  private final Services use;

  public WebhookRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/webhook", this::create).needs(OPERATE),
        Route.listing("/webhook", this::list).needs(DESCRIBE),
        Route.listing("/webhook/{name}", this::describe).needs(DESCRIBE),
        Route.of("PATCH", "/webhook/{name}", this::alter).needs(OPERATE),
        Route.of("DELETE", "/webhook/{name}", this::delete).needs(OPERATE),
        Route.of("POST", "/webhook/{name}/test", this::test).needs(OPERATE));
  }

  record ListedWebhooks(List<WebhookJson> webhooks) {}

  /** A webhook. Only operators see its secret and its URL, which may be a secret, too. */
  @JsonPropertyOrder("queue")
  record WebhookJson(
      @JsonUnwrapped QueueJson queue,
      Optional<String> url,
      Optional<String> secret,
      String state,
      List<DeliveryAttempt> answers) {}

  private WebhookJson json(Request request, ServedQueue queue) throws ProblemException {
    Optional<Webhook> shown = queue.queue().webhook().filter(_ -> request.rights().allows(OPERATE));
    return new WebhookJson(
        QueueJson.of(queue),
        shown.map(Webhook::url),
        shown.map(one -> one.secrets().getFirst()),
        use.webhooks().state(queue),
        use.webhooks().recentAttempts(queue));
  }

  private Reply create(Request request) throws InvalidJsonException, ProblemException {
    Fields fields =
        request.fields(
            Set.of("name", "cluster", "topics", "from", "max_deliveries", "ordered", "url"));
    String url = orProblem(use.webhooks().validateUrl(fields.requiredText("url")));
    var webhook = Optional.of(Webhooks.rotateSecret(new Webhook(url, List.of(), 0)));
    var made =
        QueueRoutes.create(
            use.queues(request.rights(), OPERATE), fields, Webhooks.DEFAULT_SETTINGS, webhook);
    return Reply.json(201, json(request, made));
  }

  private Reply list(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(CLUSTER).text("cluster");
    List<WebhookJson> webhooks = new ArrayList<>();
    for (ServedQueue queue : orProblem(use.queues(request.rights(), DESCRIBE).list(cluster))) {
      if (queue.queue().webhook().isPresent()) {
        webhooks.add(json(request, queue));
      }
    }
    return Reply.json(200, new ListedWebhooks(webhooks));
  }

  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    return Reply.json(200, json(request, find(request, request.fields(CLUSTER))));
  }

  private Reply alter(Request request) throws InvalidJsonException, ProblemException {
    Fields fields =
        request.fields(
            Set.of("cluster", "max_deliveries", "ordered", "paused", "url", "new_secret"));
    UnaryOperator<QueueSettings> settings = QueueRoutes.settings(fields);
    boolean rotates = fields.bool("new_secret").orElse(false);
    Optional<String> url = fields.text("url");
    if (url.isPresent()) {
      orProblem(use.webhooks().validateUrl(url.get()));
    }
    UnaryOperator<Queue> change =
        queue -> {
          Webhook old = queue.webhook().orElseThrow();
          Webhook moved = new Webhook(url.orElse(old.url()), old.secrets(), old.rotatedAtMs());
          return queue
              .with(settings.apply(queue.settings()))
              .with(rotates ? Webhooks.rotateSecret(moved) : moved);
        };
    var altered = use.queues(request.rights(), OPERATE).alter(find(request, fields), change);
    return Reply.json(200, json(request, orProblem(altered)));
  }

  private Reply delete(Request request) throws InvalidJsonException, ProblemException {
    orProblem(use.queues(request.rights(), OPERATE).delete(find(request, request.fields(CLUSTER))));
    return Reply.noContent();
  }

  private Reply test(Request request) throws InvalidJsonException, ProblemException {
    return Reply.json(200, use.webhooks().sendTestMessage(find(request, request.fields(CLUSTER))));
  }

  private ServedQueue find(Request request, Fields fields)
      throws InvalidJsonException, ProblemException {
    ServedQueue queue = QueueRoutes.find(use, request, fields, DESCRIBE);
    return queue.queue().webhook().isPresent()
        ? queue
        : orProblem(ServiceResult.rejected(ErrorCode.QUEUE_NOT_FOUND, "this queue is no webhook"));
  }
}
