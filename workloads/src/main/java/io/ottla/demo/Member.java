package io.ottla.demo;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A consumer group member that polls from the cursor of its previous response and commits manually.
 * Not thread-safe.
 */
final class Member {
  private final Target target;
  private final long id;
  private final Duration sessionTimeout;
  private final Set<Integer> assignment = new TreeSet<>();
  private boolean isRevoking;
  private String cursor = "";

  private Member(Target target, long id, Duration sessionTimeout) {
    this.target = target;
    this.id = id;
    this.sessionTimeout = sessionTimeout;
  }

  /** Creates a consumer, which joins the group immediately. */
  static Member join(Target target, String group, Duration sessionTimeout)
      throws IOException, InterruptedException {
    ObjectNode request =
        Api.object()
            .put("cluster", target.cluster())
            .put("group", group)
            .put("session_timeout_ms", sessionTimeout.toMillis())
            .put("auto_commit", false);
    request.putArray("topics").add(target.topic());
    JsonNode response = target.api().post("/consumer", request).expect(201);
    return new Member(target, response.required("consumer_id").asLong(), sessionTimeout);
  }

  /** Polls for the member's next events. */
  List<Delivery> poll(int maxEvents) throws IOException, InterruptedException {
    String path = "/events?consumer_id=" + id + "&wait_ms=50&max_events=" + maxEvents;
    JsonNode response =
        target.api().get(cursor.isEmpty() ? path : path + "&cursor=" + cursor).expect(200);
    assignment.clear();
    response
        .required("assignment")
        .forEach(row -> assignment.add(row.required("partition").asInt()));
    isRevoking = !response.required("revoking").isEmpty();
    cursor = response.required("cursor").asString();
    List<Delivery> deliveries = new ArrayList<>();
    response.required("events").forEach(event -> deliveries.add(Delivery.of(event)));
    return deliveries;
  }

  /**
   * Commits all events received so far. Returns false if the member's session has expired and
   * another member owns its partitions.
   */
  boolean commit() throws IOException, InterruptedException {
    Api.Reply reply =
        target.api().post("/offset", Api.object().put("consumer_id", id).put("cursor", cursor));
    if (reply.body().path("code").asString("").equals("not_assigned")) {
      return false;
    }
    reply.expect(200);
    return true;
  }

  void leave() throws IOException, InterruptedException {
    target.api().delete("/consumer/" + id);
  }

  long id() {
    return id;
  }

  Duration sessionTimeout() {
    return sessionTimeout;
  }

  /** Returns the partitions assigned to this member as of its last poll. */
  Set<Integer> assignment() {
    return assignment;
  }

  /**
   * Returns whether the last poll response listed partitions to revoke. The next poll releases
   * them.
   */
  boolean isRevoking() {
    return isRevoking;
  }
}
