package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests monitoring with more webhooks than have their own series. */
class ManyWebhooksTest {
  @RegisterExtension static final SharedDeployment DEPLOYMENT = new SharedDeployment();

  @BeforeAll
  static void createIdleWebhooks() {
    send("POST", "/cluster", "{'name':'c1','num_brokers':1,'partitions':1}").ok(201);
    createWebhookWithTopic("idle");
    var template = find("idle").queue();
    for (int i = 0; i < 210; i++) {
      queues()
          .create(
              Optional.empty(), "a-" + i, List.of("idle"), template.settings(), template.webhook());
    }
  }

  @Test
  void queuesAndWebhooksWithDeadLettersAreNamed() {
    createWebhookWithTopic("rejected");
    send("POST", "/queue", "{'name':'work','topics':['rejected']}").ok(201);
    send("POST", "/events?topic=rejected", "{'key':'a','value':1}").ok(201);
    await().until(() -> countOf("rejected", "dead") == 1);

    assertThat(series("ottla_webhook_state", "queue=")).hasSizeBetween(200, 202);
    assertThat(series("ottla_queue_events", "\"work\"")).hasSize(5);
    awaitProblem("dead_letters", DEPLOYMENT.api(), "rejected");
  }

  @Test
  void aggregateShowsTheAgeAndTheLossOfAnEvent() {
    createWebhookWithTopic("paused");
    send("PATCH", "/webhook/paused", "{'paused':true}").ok(200);
    send("POST", "/events?topic=paused", "{'key':'a','value':1}").ok(201);
    String expired = "outcome=\"expired\",queue=\"(other)\"";
    await().until(() -> valueOf("ottla_queue_oldest_seconds", "(other)") > 0);
    assertThat(valueOf("ottla_queue_outcomes_total", expired)).isZero();

    send("DELETE", "/topic/paused/events?force=true&partition=0&before=1", "").ok(200);

    await().until(() -> valueOf("ottla_queue_outcomes_total", expired) == 1);
  }

  @Test
  void deletingAnEventThatWasJustFilteredOutIsNoLoss() {
    createWebhookWithTopic("erased");
    // The first event may be replicated by the scan that attaches the webhook.
    for (int i = 0; i < 2; i++) {
      send("POST", "/events?topic=erased", "{'key':'b','value':1}").ok(201);
      await().until(() -> countOf("erased", "unscanned") == 0);
    }

    send("DELETE", "/topic/erased/events?force=true&partition=0&before=2", "").ok(200);

    assertThat(countOf("erased", "expired")).isZero();
  }

  @Test
  void listDoesNotWaitForAWebhookThatWasDeletedMeanwhile() {
    createWebhookWithTopic("deleted");
    ServedQueue webhook = find("deleted");
    queues().delete(webhook, Consent.FORCE);
    await().until(() -> ServiceResult.of(webhook::counts).toOptional().isEmpty());

    ServiceError error =
        errorOf(() -> ServedQueue.batched(List.of(webhook)).getFirst().awaitReady());

    assertThat(error.code()).isEqualTo(ErrorCode.QUEUE_NOT_FOUND);
  }

  /** Creates a webhook for the key "a", whose endpoint responds with 404. */
  private static void createWebhookWithTopic(String name) {
    send("POST", "/topic", "{'name':'%s'}".formatted(name)).ok(201);
    String body =
        "{'name':'%1$s','topics':['%1$s'],'url':'%2$s','max_deliveries':1,'filter':'key == \\'a\\''}"
            .formatted(name, DEPLOYMENT.url().resolve("/missing"));
    send("POST", "/webhook", body).ok(201);
  }

  private static Queues queues() {
    return DEPLOYMENT.services().queues(Permissions.ALL, Action.MANAGE_WEBHOOK);
  }

  private static ServedQueue find(String name) {
    return queues().find(Optional.empty(), name);
  }

  private static long countOf(String webhook, String field) {
    return DEPLOYMENT.api().get("/webhook/" + webhook).ok(200).get(field).asLong();
  }

  private static List<String> series(String metric, String labels) {
    return DEPLOYMENT
        .api()
        .get("/metrics?names=" + metric)
        .text()
        .lines()
        .filter(line -> line.startsWith(metric) && line.contains(labels))
        .toList();
  }

  private static double valueOf(String metric, String labels) {
    String line = series(metric, labels).getFirst();
    return Double.parseDouble(line.substring(line.lastIndexOf(' ')));
  }

  private static Api.Response send(String method, String path, String body) {
    return DEPLOYMENT.api().send(method, path, body.replace('\'', '"'));
  }
}
