package io.ottla.torture.nodes;

import io.ottla.driver.Api;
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
 * Measures failover time, and detects stale reads from a node that was partitioned or paused.
 * Thread-safe.
 *
 * <p>Through each node, it periodically publishes an event and reads the latest acknowledged
 * events, 20 times per second in a three-node deployment. Up to a limit, requests do not wait for
 * earlier responses.
 */
public final class Probes implements AutoCloseable {
  /** The topic for probe events. */
  public static final String TOPIC = "probe";

  private static final Duration BASE_INTERVAL = Duration.ofMillis(50);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Maximum in-flight requests of each kind per node. A node that resumes after a one-minute pause
   * must accept all connections abandoned in the meantime, and allows only 900 per address.
   */
  private static final int MAX_IN_FLIGHT = 30;

  private final Findings findings;
  private final Duration interval;
  private final List<Api> apis = new ArrayList<>();
  private final ConcurrentLinkedQueue<Ack> acks = new ConcurrentLinkedQueue<>();

  /** The highest acked offset of each partition. */
  private final Map<Integer, Long> ackedOffsets = new ConcurrentHashMap<>();

  private volatile boolean closed;

  private record Ack(int node, int partition, long sentNanos, long ackedNanos) {}

  /** Starts probing the given nodes, which are numbered from 1. */
  public Probes(List<URI> nodes, Findings findings) {
    this.findings = findings;
    // Probe larger deployments less often: they have more partitions, all on this machine.
    this.interval = BASE_INTERVAL.multipliedBy((long) nodes.size() * nodes.size()).dividedBy(9);
    for (URI url : nodes) {
      Api api = new Api(url, REQUEST_TIMEOUT);
      apis.add(api);
      int node = apis.size();
      Thread.ofVirtual().name("probe-" + node).start(() -> probe(node, api));
    }
  }

  private void probe(int node, Api api) {
    Semaphore publishPermits = new Semaphore(MAX_IN_FLIGHT);
    Semaphore readPermits = new Semaphore(MAX_IN_FLIGHT);
    while (!closed) {
      tryStart(publishPermits, () -> publish(node, api));
      tryStart(readPermits, () -> read(node, api));
      LockSupport.parkNanos(interval.toNanos());
    }
  }

  /** One request-response exchange with a node. */
  private interface Exchange {
    void run() throws IOException, InterruptedException;
  }

  private static void tryStart(Semaphore permits, Exchange exchange) {
    if (permits.tryAcquire()) {
      Thread.startVirtualThread(() -> {
        try {
          runQuietly(exchange);
        } finally {
          permits.release();
        }
      });
    }
  }

  private static void runQuietly(Exchange exchange) {
    try {
      exchange.run();
    } catch (IOException e) {
      // The node is down or unreachable.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void publish(int node, Api api) throws IOException, InterruptedException {
    long sentNanos = System.nanoTime();
    Api.Reply reply = api.post("/events", Api.object().put("topic", TOPIC).put("value", 1));
    if (reply.status() == 201) {
      JsonNode response = reply.body();
      ackedOffsets.merge(
          response.required("partition").asInt(), response.required("offset").asLong(), Math::max);
      acks.add(new Ack(node, response.required("partition").asInt(), sentNanos, System.nanoTime()));
    }
  }

  /**
   * Reads the latest event acknowledged by any node, for each partition. A response without the
   * event is a stale read, unless it is marked as not coming from a leader.
   */
  private void read(int node, Api api) throws IOException, InterruptedException {
    for (Map.Entry<Integer, Long> last : Map.copyOf(ackedOffsets).entrySet()) {
      Api.Reply reply =
          api.get(
              "/events?topic=%s&partition=%d&offset=%d&max_events=1"
                  .formatted(TOPIC, last.getKey(), last.getValue()));
      boolean isEmpty =
          reply.status() == 200
              && reply.body().path("from_leader").asBoolean(true)
              && reply.body().path("events").isEmpty();
      if (isEmpty || reply.body().path("code").asString("").equals("offset_beyond_end")) {
        findings.add(
            Anomaly.STALE_READ,
            "%s-%d:%d was acked, but node %d later returned %s"
                .formatted(TOPIC, last.getKey(), last.getValue(), node, reply.body()));
      }
    }
  }

  /**
   * Returns the time from a fault until every partition acknowledged a later publish through a node
   * other than {@code faultyNode}, or empty if that has not happened yet.
   */
  public OptionalLong failoverNanos(long faultNanos, int faultyNode) {
    Map<Integer, Long> firstAckDelays =
        acks.stream()
            .filter(ack -> ack.node() != faultyNode && ack.sentNanos() - faultNanos > 0)
            .collect(
                Collectors.toMap(Ack::partition, ack -> ack.ackedNanos() - faultNanos, Math::min));
    return firstAckDelays.keySet().containsAll(ackedOffsets.keySet())
        ? firstAckDelays.values().stream().mapToLong(Long::longValue).max()
        : OptionalLong.empty();
  }

  /** Discards the acknowledgement times recorded so far. */
  public void clearAcks() {
    acks.clear();
  }

  @Override
  public void close() {
    closed = true;
    apis.forEach(Api::close);
  }
}
