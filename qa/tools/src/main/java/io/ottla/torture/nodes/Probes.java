package io.ottla.torture.nodes;

import io.ottla.testkit.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Publishes an event through each node twenty times a second, and reads the last acked event
 * through it as often. Nothing waits for an earlier answer, unless many are missing. So it is seen
 * when the next event is acked after a fault, and whether a node that was cut off or stood still
 * answers from yesterday. Thread-safe.
 */
public final class Probes implements AutoCloseable {
  /** The topic that the events go to. */
  public static final String TOPIC = "probe";

  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration LIMIT = Duration.ofSeconds(10);

  /**
   * So many requests of each kind may be open at a node. A node that stands still for a minute
   * finds all connections that were given up meanwhile, and accepts only 900 from one address.
   */
  private static final int MOST_OPEN = 30;

  private final Findings findings;
  private final Duration pause;
  private final List<Api> apis = new ArrayList<>();
  private final ConcurrentLinkedQueue<Ack> acks = new ConcurrentLinkedQueue<>();

  /** The highest acked offset of each partition. */
  private final Map<Integer, Long> acked = new ConcurrentHashMap<>();

  private volatile boolean ended;

  private record Ack(int node, int partition, long sentNanos, long ackedNanos) {}

  /** Begins to publish through these nodes, the first of which has the number 1. */
  public Probes(List<URI> nodes, Findings findings) {
    this.findings = findings;
    // More nodes have more partitions, and all of them share this machine.
    this.pause = PAUSE.multipliedBy((long) nodes.size() * nodes.size()).dividedBy(9);
    for (URI url : nodes) {
      Api api = new Api(url, LIMIT);
      apis.add(api);
      int node = apis.size();
      Thread.ofVirtual().name("probe-" + node).start(() -> probe(node, api));
    }
  }

  private void probe(int node, Api api) {
    Semaphore publishing = new Semaphore(MOST_OPEN);
    Semaphore reading = new Semaphore(MOST_OPEN);
    while (!ended) {
      begin(publishing, () -> publish(node, api));
      begin(reading, () -> read(node, api));
      LockSupport.parkNanos(pause.toNanos());
    }
  }

  /** One exchange with a node. */
  private interface Exchange {
    void run() throws IOException, InterruptedException;
  }

  private static void begin(Semaphore free, Exchange exchange) {
    if (free.tryAcquire()) {
      Thread.startVirtualThread(
          () -> {
            try {
              attempt(exchange);
            } finally {
              free.release();
            }
          });
    }
  }

  private static void attempt(Exchange exchange) {
    try {
      exchange.run();
    } catch (IOException e) {
      // The node is gone, or cut off.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void publish(int node, Api api) throws IOException, InterruptedException {
    long sentNanos = System.nanoTime();
    Api.Reply reply = api.post("/events", Api.object().put("topic", TOPIC).put("value", 1));
    if (reply.status() == 201) {
      JsonNode answer = reply.body();
      acked.merge(
          answer.required("partition").asInt(), answer.required("offset").asLong(), Math::max);
      acks.add(new Ack(node, answer.required("partition").asInt(), sentNanos, System.nanoTime()));
    }
  }

  /**
   * Reads the event that was acked last, by whichever node. An answer without it is stale, unless
   * it says that no leader has given it.
   */
  private void read(int node, Api api) throws IOException, InterruptedException {
    for (Map.Entry<Integer, Long> last : Map.copyOf(acked).entrySet()) {
      Api.Reply reply =
          api.get(
              "/events?topic=%s&partition=%d&offset=%d&max_events=1"
                  .formatted(TOPIC, last.getKey(), last.getValue()));
      if (reply.status() == 200
          && reply.body().path("leader").asBoolean(true)
          && reply.body().path("events").isEmpty()) {
        findings.add(
            Anomaly.STALE_READ,
            "%s-%d:%d was acked, then node %d answered %s"
                .formatted(TOPIC, last.getKey(), last.getValue(), node, reply.body()));
      }
    }
  }

  /**
   * Returns the time from a fault until each partition has acked a later event at another node;
   * empty until then.
   */
  public OptionalLong nextAckNanos(long faultNanos, int faultyNode) {
    Map<Integer, Long> first =
        acks.stream()
            .filter(ack -> ack.node() != faultyNode && ack.sentNanos() - faultNanos > 0)
            .collect(
                Collectors.toMap(Ack::partition, ack -> ack.ackedNanos() - faultNanos, Math::min));
    return first.keySet().containsAll(acked.keySet())
        ? first.values().stream().mapToLong(Long::longValue).max()
        : OptionalLong.empty();
  }

  /** Forgets all acks so far. */
  public void forget() {
    acks.clear();
  }

  @Override
  public void close() {
    ended = true;
    apis.forEach(Api::close);
  }
}
