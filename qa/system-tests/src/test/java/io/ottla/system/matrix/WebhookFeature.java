package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.ottla.driver.Api;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.function.Executable;

/**
 * A paused webhook with one delivered and one pending event. A third event predates the webhook.
 */
final class WebhookFeature extends Feature {
  private final List<Delivery> deliveries = new CopyOnWriteArrayList<>();
  private final String path;
  private HttpServer endpoint;

  private record Delivery(String value, String webhookId) {}

  WebhookFeature(TestTopic topic) {
    super(topic);
    this.path = "/webhook/" + topic.name();
  }

  @Override
  void arrange() throws Exception {
    endpoint =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", this::receive);
    endpoint.start();
    topic.publish("older");
    admin.ok(
        "POST /webhook {'name':'%s','topics':['%s'],'restricted':false,'url':'http://127.0.0.1:%d/'}"
            .formatted(topic.name(), topic.name(), endpoint.getAddress().getPort()));
    topic.publish("delivered");
    assertHasPosted("delivered");
    setPaused(true);
    topic.publish("pending");
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION, DELETE_RECORDS ->
          List.of(this::pendingEventExpired, this::postsOnlyNewEvents);
      case COMPACTION -> List.of(this::compactionIsRejected, this::postsPendingEvent);
      case RECREATE_TOPIC -> List.of(this::postsOnlyNewEvents);
      case RESTORE ->
          List.of(
              this::postsPendingEventWithoutItsLog,
              this::postsNewEvent,
              this::replaysOnlyOnRequest);
      case ADD_PARTITIONS, RESTORE_CLUSTER, OFFLOAD, RESTART, CRASH_AND_REBUILD, STATE_LIMITS ->
          List.of(this::postsPendingEvent, this::postsNewEvent, this::resendsDeliveredEvent);
      case DISK_FULL -> List.of(this::postsPendingEvent);
      case SEARCH -> List.of(searchFinds("older", "delivered", "pending"), this::postsPendingEvent);
      case STREAM ->
          List.of(streamDelivers("older", "delivered", "pending"), this::postsPendingEvent);
      case FOREIGN_ACCESS -> List.of(this::othersCannotSeeWebhook, this::postsPendingEvent);
    };
  }

  private void postsPendingEvent() throws Exception {
    queue.assertCounts(Map.of("accepted", 1, "ready", 1));
    assertThat(loggedOffsets()).containsExactly("1");
    setPaused(false);
    assertHasPosted("delivered", "pending");
  }

  private void postsPendingEventWithoutItsLog() throws Exception {
    queue.assertCounts(Map.of("accepted", 1, "ready", 1));
    assertThat(loggedOffsets()).isEmpty();
    setPaused(false);
    assertHasPosted("delivered", "pending");
  }

  private void postsNewEvent() throws Exception {
    topic.publish(topic.event("next").put("partition", topic.lastPartition()));
    assertHasPosted("delivered", "pending", "next");
  }

  /** In a recreated topic, the second event has the offset and value of the delivered one. */
  private void postsOnlyNewEvents() throws Exception {
    assertThat(loggedOffsets()).isEmpty();
    setPaused(false);
    topic.publish("next", "delivered");
    assertHasPosted("delivered", "next", "delivered");
  }

  private void resendsDeliveredEvent() throws Exception {
    Delivery original = deliveries.getFirst();
    deliveries.clear();

    admin.ok("POST %s/resend {'partition':0,'offset':1}".formatted(path));

    assertHasPosted("delivered");
    assertThat(deliveries).containsExactly(original);
  }

  private List<String> loggedOffsets() throws Exception {
    return admin.ok("GET %s/attempts".formatted(path)).findValuesAsString("offset");
  }

  private void pendingEventExpired() throws Exception {
    queue.assertCounts(Map.of("accepted", 1, "expired", 1));
  }

  /** Restores the topic while the webhook is running. A replay must repeat the original ids. */
  private void replaysOnlyOnRequest() throws Exception {
    List<Delivery> originals = List.copyOf(deliveries);
    deliveries.clear();

    topic.backUpAndRestore("");
    assertHasPosted();

    topic.backUpAndRestore("&queues=replay");
    assertHasPosted("older", "delivered", "pending", "next");
    assertThat(deliveries).containsAll(originals);
  }

  private void othersCannotSeeWebhook() throws Exception {
    for (Caller other : List.of(server.neighbor(), server.outsider())) {
      assertThat(other.ok("GET /webhook").required("webhooks")).isEmpty();
      other.assertForbidden("GET " + path);
      other.assertForbidden("GET %s/attempts".formatted(path));
      other.assertForbidden("POST %s/resend {'since':0}".formatted(path));
      other.assertForbidden("POST %s/test {}".formatted(path));
      other.assertForbidden("PATCH %s {'paused':false}".formatted(path));
    }
  }

  /** Waits until the webhook has nothing left to send, and checks all that it has sent. */
  private void assertHasPosted(String... expected) {
    eventually(
        () -> assertThat(queue.counts()).doesNotContainKeys("ready", "in_flight", "retrying"));
    assertThat(deliveries).extracting(Delivery::value).containsExactlyInAnyOrder(expected);
    assertThat(deliveries).extracting(Delivery::webhookId).doesNotHaveDuplicates();
  }

  private void setPaused(boolean paused) throws Exception {
    admin.ok("PATCH %s {'paused':%b}".formatted(path, paused));
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      deliveries.add(
          new Delivery(
              Api.parse(body).asString(), exchange.getRequestHeaders().getFirst("webhook-id")));
      exchange.sendResponseHeaders(204, -1);
    }
  }

  @Override
  public void close() {
    endpoint.stop(0);
  }
}
