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

/**
 * Routes that manage webhooks. A webhook's dead letters are managed through the queue routes.
 * Thread-safe.
 */
public final class WebhookRoutes {
  private static final Set<String> CLUSTER_FIELD = Set.of("cluster");

  private final Services services;

  public WebhookRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/webhook", this::create).requires(OPERATE),
        Route.listing("/webhook", this::list).requires(DESCRIBE),
        Route.listing("/webhook/{name}", this::describe).requires(DESCRIBE),
        Route.of("PATCH", "/webhook/{name}", this::alter).requires(OPERATE),
        Route.of("DELETE", "/webhook/{name}", this::delete).requires(OPERATE),
        Route.of("POST", "/webhook/{name}/test", this::test).requires(OPERATE));
  }

  record WebhookListJson(List<WebhookJson> webhooks) {}

  /**
   * JSON representation of a webhook. The secret and the URL, which may also be confidential, are
   * visible only to operators.
   *
   * @param recentAttempts the most recent delivery attempts; empty unless the principal may see all
   *     of the webhook's topics
   */
  @JsonPropertyOrder("queue")
  record WebhookJson(
      @JsonUnwrapped QueueJson queue,
      Optional<String> url,
      Optional<String> secret,
      String state,
      List<DeliveryAttempt> recentAttempts) {}

  private WebhookJson toJson(Request request, ServedQueue queue) throws ProblemException {
    Optional<Webhook> visibleWebhook =
        queue.queue().webhook().filter(_ -> request.permissions().allows(OPERATE));
    boolean seesAllTopics = queue.partitions().size() == queue.unfiltered().partitions().size();
    return new WebhookJson(
        QueueJson.of(queue),
        visibleWebhook.map(Webhook::url),
        visibleWebhook.map(webhook -> webhook.secrets().getFirst()),
        services.webhooks().state(queue),
        seesAllTopics ? services.webhooks().recentAttempts(queue) : List.of());
  }

  private Reply create(Request request) throws InvalidJsonException, ProblemException {
    Fields fields =
        request.fields(
            QueueRoutes.withRetryFields("name", "cluster", "topics", "from", "ordered", "url"));
    String url = orProblem(services.webhooks().validateUrl(fields.requiredText("url")));
    var webhook = Optional.of(Webhooks.rotateSecret(new Webhook(url, List.of(), 0)));
    var queue =
        QueueRoutes.create(
            services.queues(request.permissions(), OPERATE),
            fields,
            Webhooks.DEFAULT_SETTINGS,
            webhook);
    return Reply.json(201, toJson(request, queue));
  }

  private Reply list(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(CLUSTER_FIELD).text("cluster");
    List<WebhookJson> webhooks = new ArrayList<>();
    for (ServedQueue queue :
        orProblem(services.queues(request.permissions(), DESCRIBE).list(cluster))) {
      if (queue.queue().webhook().isPresent()) {
        webhooks.add(toJson(request, queue));
      }
    }
    return Reply.json(200, new WebhookListJson(webhooks));
  }

  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    return Reply.json(200, toJson(request, findWebhook(request, request.fields(CLUSTER_FIELD))));
  }

  private Reply alter(Request request) throws InvalidJsonException, ProblemException {
    Fields fields =
        request.fields(
            QueueRoutes.withRetryFields("cluster", "ordered", "paused", "url", "new_secret"));
    UnaryOperator<QueueSettings> settingsUpdate = QueueRoutes.parseSettingsUpdate(fields);
    boolean rotateSecret = fields.bool("new_secret").orElse(false);
    Optional<String> url = fields.text("url");
    if (url.isPresent()) {
      orProblem(services.webhooks().validateUrl(url.get()));
    }
    UnaryOperator<Queue> update =
        queue -> {
          Webhook current = queue.webhook().orElseThrow();
          Webhook updated =
              new Webhook(url.orElse(current.url()), current.secrets(), current.rotatedAtMs());
          return queue
              .with(settingsUpdate.apply(queue.settings()))
              .with(rotateSecret ? Webhooks.rotateSecret(updated) : updated);
        };
    var result =
        services.queues(request.permissions(), OPERATE).alter(findWebhook(request, fields), update);
    return Reply.json(200, toJson(request, orProblem(result)));
  }

  private Reply delete(Request request) throws InvalidJsonException, ProblemException {
    orProblem(
        services
            .queues(request.permissions(), OPERATE)
            .delete(findWebhook(request, request.fields(CLUSTER_FIELD))));
    return Reply.noContent();
  }

  private Reply test(Request request) throws InvalidJsonException, ProblemException {
    return Reply.json(
        200,
        services.webhooks().sendTestMessage(findWebhook(request, request.fields(CLUSTER_FIELD))));
  }

  private ServedQueue findWebhook(Request request, Fields fields)
      throws InvalidJsonException, ProblemException {
    ServedQueue queue = QueueRoutes.findQueue(services, request, fields, DESCRIBE);
    return queue.queue().webhook().isPresent()
        ? queue
        : orProblem(
            ServiceResult.rejected(ErrorCode.QUEUE_NOT_FOUND, "this queue is not a webhook"));
  }
}
