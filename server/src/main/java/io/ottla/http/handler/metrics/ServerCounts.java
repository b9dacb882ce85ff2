package io.ottla.http.handler.metrics;

import io.ottla.http.proxy.ForwardedRequestCounter;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import java.time.Instant;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Response and connection counters of an HTTP server. Counters are keyed only by routes, statuses
 * and error codes, never by client input. Thread-safe; incrementing an existing counter is
 * lock-free.
 */
public final class ServerCounts {
  private final AtomicInteger connections = new AtomicInteger();
  private final AtomicInteger streams = new AtomicInteger();
  private final KeyedCounts<String> problems = new KeyedCounts<>();
  private final ForwardedRequestCounter forwarded = new ForwardedRequestCounter();
  private final Map<String, Supplier<Instant>> certificates = new ConcurrentHashMap<>();

  /** Responses to requests that matched no route, by status. */
  private final KeyedCounts<Integer> unrouted = new KeyedCounts<>();

  /** Responses by route and status. Copy-on-write. */
  private volatile IdentityHashMap<Route, KeyedCounts<Integer>> routed = new IdentityHashMap<>();

  /** Creates counters that start at zero. */
  public ServerCounts() {
    // Export an initial 0, so that alerts detect the first error as an increase.
    problems.initialize("internal_error");
  }

  /** Counters for a small set of keys. */
  static final class KeyedCounts<K> {
    private final Map<K, LongAdder> counts = new ConcurrentHashMap<>();

    private void initialize(K key) {
      counts.put(key, new LongAdder());
    }

    private void increment(K key) {
      LongAdder count = counts.get(key);
      (count == null ? counts.computeIfAbsent(key, _ -> new LongAdder()) : count).increment();
    }

    Map<K, LongAdder> asMap() {
      return counts;
    }
  }

  /**
   * Records a response.
   *
   * @param route the matched route, or null if there was none
   */
  public void recordResponse(@Nullable Route route, Reply reply) {
    (route == null ? unrouted : countsOf(route)).increment(reply.status());
    reply.problem().ifPresent(problem -> problems.increment(problem.code()));
  }

  private KeyedCounts<Integer> countsOf(Route route) {
    KeyedCounts<Integer> existing = routed.get(route);
    return existing == null ? registerRoute(route) : existing;
  }

  private synchronized KeyedCounts<Integer> registerRoute(Route route) {
    IdentityHashMap<Route, KeyedCounts<Integer>> copy = new IdentityHashMap<>(routed);
    KeyedCounts<Integer> counts = copy.computeIfAbsent(route, _ -> new KeyedCounts<>());
    routed = copy;
    return counts;
  }

  /** Adjusts the number of open connections: 1 on accept, -1 on close. */
  public void addConnections(int delta) {
    connections.addAndGet(delta);
  }

  /** Adjusts the number of open streams: 1 on start, -1 on end. */
  public void addStreams(int delta) {
    streams.addAndGet(delta);
  }

  /**
   * Returns the counters for requests forwarded to another node. Responses from other nodes are
   * excluded from the remaining counters.
   */
  public ForwardedRequestCounter forwarded() {
    return forwarded;
  }

  /**
   * Includes a certificate's expiry time in subsequent scrapes.
   *
   * @param audience the value of the {@code presented_to} label: {@code clients} or {@code peers}
   */
  public void registerCertificate(String audience, Supplier<Instant> expiry) {
    certificates.put(audience, expiry);
  }

  Map<String, Supplier<Instant>> certificates() {
    return certificates;
  }

  public int connections() {
    return connections.get();
  }

  int streams() {
    return streams.get();
  }

  KeyedCounts<String> problems() {
    return problems;
  }

  KeyedCounts<Integer> unrouted() {
    return unrouted;
  }

  Map<Route, KeyedCounts<Integer>> routed() {
    return routed;
  }
}
