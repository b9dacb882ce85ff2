package io.ottla.torture.combined;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Publishes reminders to a queue of its own, cancels some, and makes the others due. After each
 * step, only the first reminder, which it never changes, may still be scheduled.
 */
final class ReminderClient implements Client {
  /** The name of the topic and of the queue. */
  static final String NAME = "reminders";

  private static final String PATH = "/queue/" + NAME;
  private static final String UNCHANGED = "unchanged";
  private static final Duration THINK_TIME = Duration.ofSeconds(1);

  /** Bounds the wait for a due job to two minutes in which the queue was available. */
  private static final int MAX_TAKES = 60;

  private final ClientContext context;

  ReminderClient(ClientContext context) {
    this.context = context;
  }

  @Override
  public void step() throws IOException, InterruptedException {
    context.think(THINK_TIME);
    String cancelled = context.newName();
    String due = context.newName();
    for (String id : List.of(UNCHANGED, cancelled, due)) {
      ObjectNode event = selector(id).put("topic", NAME).put("value", id);
      context
          .http
          .post("/events", event.put("delay_ms", Duration.ofDays(3).toMillis()))
          .expect(201);
    }
    context.http.post(PATH + "/cancel", selector(cancelled)).expect(200);
    Api.Reply rescheduled =
        context.http.post(PATH + "/reschedule", selector(due).put("delay_ms", 0));
    // An abandoned take may have leased the job between two attempts of this request.
    if (rescheduled.status() != 409) {
      rescheduled.expect(200);
    }
    process(due);
    expectOnly(UNCHANGED, context.http.get(PATH + "/jobs?state=scheduled").expect(200));
    context.coverage.add(Coverage.Feature.CHANGED_REMINDER);
  }

  private void process(String id) throws IOException, InterruptedException {
    for (int i = 0; i < MAX_TAKES; i++) {
      ObjectNode take = selector(context.newName()).put("max_events", 10).put("wait_ms", 2000);
      JsonNode taken = context.http.post(PATH + "/take", take).expect(200);
      if (!taken.required("events").isEmpty()) {
        expectOnly(id, taken);
        boolean postpones = context.chance(3);
        ObjectNode ack = postpones ? Api.object().put("delay_ms", 100) : Api.object();
        ack.set(postpones ? "postpone" : "accept", taken.required("lease"));
        if (context.http.post(PATH + "/ack", ack).expect(200).required("lost").isEmpty()
            && !postpones) {
          return;
        }
      }
    }
    throw new IOException("reminder " + id + " was made due, but not delivered");
  }

  private static void expectOnly(String id, JsonNode response) throws IOException {
    if (!response.findValuesAsString("value").equals(List.of(id))) {
      throw new IOException("expected only reminder " + id + ": " + response);
    }
  }

  private static ObjectNode selector(String id) {
    return Api.object().put("id", id);
  }
}
