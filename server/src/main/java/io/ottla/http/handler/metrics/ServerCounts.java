package io.ottla.http.handler.metrics;

import io.ottla.http.proxy.ForwardedRequestCounter;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import java.time.Instant;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the answers and connections of a server. The keys of all counts are the server's own:
 * routes, statuses and codes of problems. Thread-safe; counting an answer takes no lock.
 */
public final class ServerCounts {
  private static final int REQUEST_TIMEOUT = 408;

  private final AtomicInteger connections = new AtomicInteger();
  private final AtomicInteger streams = new AtomicInteger();
  private final KeyedCounts<String> problems = new KeyedCounts<>();
  private final ForwardedRequestCounter passed = new ForwardedRequestCounter();
  private final Map<String, Supplier<Instant>> certificates = new ConcurrentHashMap<>();

  /** Reads the counts of Kafka's clients; null while there is no server for them. */
  private volatile @Nullable Supplier<KafkaStats> kafka;

  /** The answers to requests for which no route was found. */
  private final KeyedCounts<Integer> unrouted = new KeyedCounts<>();

  /** The answers of each route by status. The map is replaced and never changed. */
  private volatile IdentityHashMap<Route, KeyedCounts<Integer>> routed = new IdentityHashMap<>();

  /** Creates counts that are all zero. */
  public ServerCounts() {
    problems.begin("internal_error"); // an alert compares the first one with the zero before
  }

  /** Counts by the keys of a small set. */
  static final class KeyedCounts<K> {
    private final Map<K, LongAdder> counts = new ConcurrentHashMap<>();

    private void begin(K key) {
      counts.put(key, new LongAdder());
    }

    private void increment(K key) {
      LongAdder count = counts.get(key);
      (count == null ? counts.computeIfAbsent(key, _ -> new LongAdder()) : count).increment();
    }

    Map<K, LongAdder> all() {
      return counts;
    }
  }

  /**
   * Counts an answer.
   *
   * @param route the route of the request; null if none was found
   */
  public void answered(@Nullable Route route, Reply reply) {
    (route == null ? unrouted : countsOf(route)).increment(reply.status());
    reply.problem().ifPresent(problem -> problems.increment(problem.code()));
  }

  /** Counts a request that did not arrive in time. */
  public void gaveUp() {
    unrouted.increment(REQUEST_TIMEOUT);
    problems.increment("request_timeout");
  }

  private KeyedCounts<Integer> countsOf(Route route) {
    KeyedCounts<Integer> known = routed.get(route);
    return known == null ? begin(route) : known;
  }

  private synchronized KeyedCounts<Integer> begin(Route route) {
    IdentityHashMap<Route, KeyedCounts<Integer>> more = new IdentityHashMap<>(routed);
    KeyedCounts<Integer> counts = more.computeIfAbsent(route, _ -> new KeyedCounts<>());
    routed = more;
    return counts;
  }

  /** Counts a connection that was accepted, or with -1 one that has ended. */
  public void connections(int change) {
    connections.addAndGet(change);
  }

  /** Counts a stream that has begun, or with -1 one that has ended. */
  public void streams(int change) {
    streams.addAndGet(change);
  }

  /** The counts of requests that another node has answered. They are in none of the others. */
  public ForwardedRequestCounter passed() {
    return passed;
  }

  /** Shows the counts of Kafka's clients among the metrics from now on. */
  public void showKafka(Supplier<KafkaStats> numbers) {
    kafka = numbers;
  }

  /** Shows the end of the certificate that these get among the metrics from now on. */
  public void showCertificate(String shownTo, Supplier<Instant> until) {
    certificates.put(shownTo, until);
  }

  Map<String, Supplier<Instant>> certificates() {
    return certificates;
  }

  Optional<KafkaStats> kafka() {
    return Optional.ofNullable(kafka).map(Supplier::get);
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
