package io.ottla.testkit;

import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Causes incidents on a running server, for the tests that cure them in the console and with the
 * CLI. Each incident has its own resources. Stateless.
 */
public final class Incidents {
  /** The size of a disk that {@link #fillDisk} fills within seconds. */
  public static final long SMALL_DISK_BYTES = 512L << 20;

  /** The topic that {@link #fillDisk} creates. */
  public static final String LARGE_TOPIC = "debug-logs";

  /** The number of events that wait in each of {@link #leaveRetries}' queue and webhook. */
  public static final int RETRIES = 12;

  /** The error of three of the dead letters of {@link #leaveDeadLetters}. Its cause is gone. */
  public static final String TEMPORARY_ERROR = "mail server unavailable";

  /** The error of the other two. */
  public static final String PERMANENT_ERROR = "invalid address";

  /** The topic that {@link #publishPoisonMessage} creates. */
  public static final String ORDERS_TOPIC = "checkouts";

  private static final int DISK_FULL = 507;
  private static final int VALUE_BYTES = 256 * 1024;

  private Incidents() {}

  /**
   * Simulates an outage that has ended. The jobs of the queue {@code shipping} and the deliveries
   * of the webhook {@code partner} have failed once, and wait for a backoff of an hour. The queue
   * has since completed a newer job.
   *
   * @param endpoint receives the webhook's requests, and accepts all further ones
   */
  public static void leaveRetries(Api api, FakeServer endpoint)
      throws IOException, InterruptedException {
    for (int i = 0; i < RETRIES; i++) {
      endpoint.stub("POST /", 500, "database unavailable");
    }
    endpoint.stub("POST /", 200, "");
    createTopic(api, "payments");
    String url = endpoint.url() + "/";
    api.post("/webhook", queueOf("partner", "payments").put("restricted", false).put("url", url))
        .expect(201);
    createTopic(api, "orders");
    api.post("/queue", queueOf("shipping", "orders")).expect(201);
    for (int i = 0; i < RETRIES; i++) {
      publish(api, "payments", "payment " + i).expect(201);
      publish(api, "orders", "order " + i).expect(201);
      settleNext(api, "shipping", "release", "warehouse unavailable");
    }
    publish(api, "orders", "newer order").expect(201);
    work(api, "shipping", 1);
    await().until(() -> api.get("/webhook/partner").expect(200).get("retrying").asInt() == RETRIES);
  }

  /** Leaves dead letters with two different errors in the queue {@code mails}. */
  public static void leaveDeadLetters(Api api) throws IOException, InterruptedException {
    createTopic(api, "signups");
    api.post("/queue", queueOf("mails", "signups")).expect(201);
    for (int i = 0; i < 5; i++) {
      publish(api, "signups", "user " + i).expect(201);
      settleNext(api, "mails", "reject", i % 2 == 0 ? TEMPORARY_ERROR : PERMANENT_ERROR);
    }
  }

  /** Takes and accepts jobs like a worker, and returns their values. Fails if too few are due. */
  public static List<String> work(Api api, String queue, int count)
      throws IOException, InterruptedException {
    List<String> values = new ArrayList<>();
    while (values.size() < count) {
      JsonNode taken = takeNext(api, queue);
      values.add(taken.requiredAt("/events/0/value").asString());
      api.post("/queue/" + queue + "/ack", Api.object().set("accept", taken.required("lease")))
          .expect(200);
    }
    return values;
  }

  private static void settleNext(Api api, String queue, String outcome, String reason)
      throws IOException, InterruptedException {
    JsonNode lease = takeNext(api, queue).required("lease");
    api.post("/queue/" + queue + "/ack", Api.object().put("reason", reason).set(outcome, lease))
        .expect(200);
  }

  private static JsonNode takeNext(Api api, String queue) throws IOException, InterruptedException {
    ObjectNode request = Api.object().put("max_events", 1).put("wait_ms", 50_000);
    return api.post("/queue/" + queue + "/take", request).expect(200);
  }

  private static ObjectNode queueOf(String name, String topic) {
    ObjectNode queue = Api.object().put("name", name).put("retry_backoff_ms", 3_600_000);
    queue.putArray("topics").add(topic);
    return queue;
  }

  private static void createTopic(Api api, String name) throws IOException, InterruptedException {
    api.post("/topic", Api.object().put("name", name).put("partitions", 1)).expect(201);
  }

  /** Publishes to {@link #LARGE_TOPIC} until the server rejects events for lack of space. */
  public static void fillDisk(Api api) throws IOException, InterruptedException {
    createTopic(api, LARGE_TOPIC);
    var random = new Random(1);
    byte[] value = new byte[VALUE_BYTES];
    while (true) {
      random.nextBytes(value);
      Api.Reply reply = publish(api, LARGE_TOPIC, Base64.getEncoder().encodeToString(value));
      if (reply.status() == DISK_FULL) {
        return;
      }
      reply.expect(201);
    }
  }

  /** Publishes one event. */
  public static Api.Reply publish(Api api, String topic, String value)
      throws IOException, InterruptedException {
    return api.post("/events", Api.object().put("topic", topic).put("value", value));
  }

  /**
   * Creates {@link #ORDERS_TOPIC} with three partitions of four events. The one at offset 2 of
   * partition 1 is a poison message for {@link #processOrder}.
   *
   * @return the values of the other events
   */
  public static Set<String> publishPoisonMessage(Api api) throws IOException, InterruptedException {
    api.post("/topic", Api.object().put("name", ORDERS_TOPIC).put("partitions", 3)).expect(201);
    Set<String> valid = new HashSet<>();
    for (int partition = 0; partition < 3; partition++) {
      for (int offset = 0; offset < 4; offset++) {
        var event = Api.object().put("topic", ORDERS_TOPIC).put("partition", partition);
        if (partition == 1 && offset == 2) {
          event.put("value", "twelve");
        } else {
          event.put("value", 10 * partition + offset);
          valid.add(event.required("value").toString());
        }
        api.post("/events", event).expect(201);
      }
    }
    return valid;
  }

  /** Processes the value of an event of {@link #ORDERS_TOPIC}, and throws on the poison message. */
  public static void processOrder(String value) {
    if (!value.matches("\\d+")) {
      throw new IllegalArgumentException("the amount is not a number: " + value);
    }
  }
}
