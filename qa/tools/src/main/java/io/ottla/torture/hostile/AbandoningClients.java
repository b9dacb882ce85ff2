package io.ottla.torture.hostile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Clients that create server-side state and never use it, or whose requests time out almost
 * immediately.
 */
final class AbandoningClients {
  /**
   * Limit per run on each kind of action that leaves state behind. The server retains that state
   * for an hour, and it must not dominate the heap measurement.
   */
  private static final int MAX_STATEFUL_ACTIONS = 300;

  private AbandoningClients() {}

  static List<Abuse> all() {
    return List.of(
        new Abuse("publishes with very short timeouts", AbandoningClients::publishWithShortTimeout),
        new Abuse("abandoned consumers", bounded(AbandoningClients::poll)),
        new Abuse("abandoned groups", bounded(AbandoningClients::joinNewGroup)),
        new Abuse("producers that never publish", bounded(AbandoningClients::registerProducer)),
        new Abuse("short-lived topics", AbandoningClients::createAndDeleteTopic),
        new Abuse("forged cursors and consumer ids", AbandoningClients::sendForgedIds));
  }

  private static Abuse.Action bounded(Abuse.Action action) {
    return bounded(action, (_, _, _) -> {});
  }

  /**
   * Returns an action that runs {@code action} up to {@link #MAX_STATEFUL_ACTIONS} times, and
   * {@code fallback} from then on.
   */
  static Abuse.Action bounded(Abuse.Action action, Abuse.Action fallback) {
    AtomicInteger count = new AtomicInteger();
    return (server, title, random) ->
        (count.getAndIncrement() < MAX_STATEFUL_ACTIONS ? action : fallback)
            .run(server, title, random);
  }

  private static byte[] bytes(String json) {
    return json.getBytes(StandardCharsets.UTF_8);
  }

  private static void publishWithShortTimeout(
      TargetServer server, String title, SplittableRandom random) throws IOException {
    int timeoutMs = 1 + random.nextInt(5);
    String event =
        "{\"topic\":\"%s\",\"value\":1,\"timeout_ms\":%d}".formatted(server.topic(), timeoutMs);
    server.post(title, "/events", bytes(event));
  }

  private static void poll(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    String target = "/events?max_events=1&topic=" + server.topic();
    server.send(title, server.encodeHeaders("GET", target), new byte[0]);
  }

  private static void joinNewGroup(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    String target =
        "/events?max_events=1&session_timeout_ms=1000&topic=%s&group=%x"
            .formatted(server.topic(), random.nextLong());
    server.send(title, server.encodeHeaders("GET", target), new byte[0]);
  }

  private static void registerProducer(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    server.post(title, "/producer", bytes("{\"name\":\"" + "p".repeat(100) + "\"}"));
  }

  private static void createAndDeleteTopic(
      TargetServer server, String title, SplittableRandom random) throws IOException {
    String name = "unwanted-" + Long.toHexString(random.nextLong());
    int partitions = 1 + random.nextInt(30);
    String body = "{\"name\":\"%s\",\"partitions\":%d}".formatted(name, partitions);
    server.post(title, "/topic", bytes(body));
    server.send(title, server.encodeHeaders("DELETE", "/topic/" + name), new byte[0]);
  }

  private static void sendForgedIds(TargetServer server, String title, SplittableRandom random)
      throws IOException {
    long id = random.nextLong(1, 1_000);
    String cursor = Long.toHexString(random.nextLong()).repeat(1 + random.nextInt(900));
    String target =
        "/events?topic=%s&consumer_id=%d&cursor=%s".formatted(server.topic(), id, cursor);
    server.send(title, server.encodeHeaders("GET", target), new byte[0]);
    String offsets =
        "{\"group\":\"none-%d\",\"offsets\":[{\"topic\":\"%s\",\"partition\":0,\"offset\":%d}]}"
            .formatted(id, server.topic(), Long.MAX_VALUE);
    server.post(title, "/offset", bytes(offsets));
  }
}
