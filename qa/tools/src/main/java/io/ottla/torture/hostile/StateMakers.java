package io.ottla.torture.hostile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Clients that make a server remember what nobody will use, and clients that give up before they
 * are answered.
 */
final class StateMakers {
  /**
   * The largest number of actions of each bounded kind in a run. The server remembers their state
   * for an hour, which must not dominate the measurement.
   */
  private static final int MOST_MADE = 300;

  private StateMakers() {}

  static List<Abuse> all() {
    return List.of(
        new Abuse("publishes that give up at once", StateMakers::publish),
        new Abuse("polls of consumers that never come back", bounded(StateMakers::poll)),
        new Abuse("groups of one visit", bounded(StateMakers::group)),
        new Abuse("producers that never publish", bounded(StateMakers::producer)),
        new Abuse("topics that nobody wants", StateMakers::topic),
        new Abuse("forged cursors and foreign ids", StateMakers::forge));
  }

  private static Abuse.AbuseStep bounded(Abuse.AbuseStep step) {
    return bounded(step, (_, _, _) -> {});
  }

  /** Returns a step that leaves state at the server some times, and later does something else. */
  static Abuse.AbuseStep bounded(Abuse.AbuseStep step, Abuse.AbuseStep later) {
    AtomicInteger made = new AtomicInteger();
    return (victim, title, random) ->
        (made.getAndIncrement() < MOST_MADE ? step : later).take(victim, title, random);
  }

  private static byte[] bytes(String json) {
    return json.getBytes(StandardCharsets.UTF_8);
  }

  private static void publish(Victim victim, String title, SplittableRandom random)
      throws IOException {
    int timeoutMs = 1 + random.nextInt(5);
    String event =
        "{\"topic\":\"%s\",\"value\":1,\"timeout_ms\":%d}".formatted(victim.topic(), timeoutMs);
    victim.post(title, "/events", bytes(event));
  }

  private static void poll(Victim victim, String title, SplittableRandom random)
      throws IOException {
    String target = "/events?max_events=1&topic=" + victim.topic();
    victim.ask(title, victim.head("GET", target), new byte[0]);
  }

  private static void group(Victim victim, String title, SplittableRandom random)
      throws IOException {
    String target =
        "/events?max_events=1&session_timeout_ms=1000&topic=%s&group=%x"
            .formatted(victim.topic(), random.nextLong());
    victim.ask(title, victim.head("GET", target), new byte[0]);
  }

  private static void producer(Victim victim, String title, SplittableRandom random)
      throws IOException {
    victim.post(title, "/producer", bytes("{\"name\":\"" + "p".repeat(100) + "\"}"));
  }

  /** Creates a topic and deletes it. */
  private static void topic(Victim victim, String title, SplittableRandom random)
      throws IOException {
    String name = "unwanted-" + Long.toHexString(random.nextLong());
    int partitions = 1 + random.nextInt(30);
    String body = "{\"name\":\"%s\",\"partitions\":%d}".formatted(name, partitions);
    victim.post(title, "/topic", bytes(body));
    victim.ask(title, victim.head("DELETE", "/topic/" + name), new byte[0]);
  }

  private static void forge(Victim victim, String title, SplittableRandom random)
      throws IOException {
    long id = random.nextLong(1, 1_000);
    String cursor = Long.toHexString(random.nextLong()).repeat(1 + random.nextInt(900));
    String target =
        "/events?topic=%s&consumer_id=%d&cursor=%s".formatted(victim.topic(), id, cursor);
    victim.ask(title, victim.head("GET", target), new byte[0]);
    String offsets =
        "{\"group\":\"none-%d\",\"offsets\":[{\"topic\":\"%s\",\"partition\":0,\"offset\":%d}]}"
            .formatted(id, victim.topic(), Long.MAX_VALUE);
    victim.post(title, "/offset", bytes(offsets));
  }
}
