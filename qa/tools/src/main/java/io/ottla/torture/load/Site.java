package io.ottla.torture.load;

import io.ottla.testkit.Api;
import io.ottla.torture.history.History;
import io.ottla.torture.history.Place;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * The server that clients work on, across all of its restarts, and the settings that the clients
 * share. Thread-safe; the attacker replaces the server's address after each start.
 */
public final class Site {
  private static final Duration PAUSE = Duration.ofMillis(20);

  private final History history;
  private final Map<String, Integer> partitionsByTopic;
  private final Duration requestTimeout;

  /** The clients of all nodes that answer; empty until a server is ready. */
  private volatile List<Api> apis = List.of();

  private volatile boolean ended;

  /** The pause of a client between two of its requests. */
  private volatile Duration rest = Duration.ZERO;

  /** Whether the clients begin no request for now. */
  private volatile boolean held;

  /** The number of acked events at which producers slow down. */
  private volatile long enoughEvents = Long.MAX_VALUE;

  /**
   * @param partitionsByTopic the topics that clients use, with the number of partitions of each
   */
  public Site(History history, Map<String, Integer> partitionsByTopic, Duration requestTimeout) {
    this.history = history;
    this.partitionsByTopic = Map.copyOf(partitionsByTopic);
    this.requestTimeout = requestTimeout;
  }

  public History history() {
    return history;
  }

  /** Sets the address of a server that is ready. */
  public void serve(URI url) {
    serveAll(List.of(url));
  }

  /** Sets the addresses of several nodes, any of which can answer. */
  public void serveAll(List<URI> urls) {
    List<Api> before = apis;
    apis = urls.stream().map(url -> new Api(url, requestTimeout)).toList();
    before.forEach(Api::close);
  }

  /** Returns an HTTP client of the server that was started last, or of any of several nodes. */
  public Api api() {
    List<Api> all = apis;
    if (all.isEmpty()) {
      throw new IllegalStateException("no server was ready yet");
    }
    return all.get(ThreadLocalRandom.current().nextInt(all.size()));
  }

  /** Tells every client to stop. */
  public void end() {
    ended = true;
  }

  /** Returns whether clients are to stop. */
  public boolean hasEnded() {
    return ended;
  }

  /** Sets the number of acked events at which producers slow down. */
  public void enough(long events) {
    enoughEvents = events;
  }

  /** Sets the pause of every client between its requests. Most clients have such a pause. */
  public void rest(Duration time) {
    rest = time;
  }

  /** Tells every client to begin no other request until {@link #goOn}. */
  public void hold() {
    held = true;
  }

  /** Lets the clients work again. */
  public void goOn() {
    held = false;
  }

  /** Waits for the pause between two requests of a client. */
  void rest() {
    if (!rest.isZero()) {
      pause(rest);
    }
    while (held && !ended) {
      pause();
    }
  }

  boolean hasEnough() {
    return history.ackedCount() >= enoughEvents;
  }

  /** Returns every partition of every topic. */
  public List<Place> places() {
    List<Place> places = new ArrayList<>();
    partitionsByTopic.forEach(
        (topic, partitions) -> {
          for (int i = 0; i < partitions; i++) {
            places.add(new Place(topic, i));
          }
        });
    places.sort(null);
    return places;
  }

  /** Returns the topics' names in order. */
  public List<String> topics() {
    return partitionsByTopic.keySet().stream().sorted().toList();
  }

  int partitions(String topic) {
    return partitionsByTopic.get(topic);
  }

  String anyTopic(SplittableRandom random) {
    List<String> topics = topics();
    return topics.get(random.nextInt(topics.size()));
  }

  Place anyPlace(SplittableRandom random) {
    String topic = anyTopic(random);
    return new Place(topic, random.nextInt(partitions(topic)));
  }

  /** Waits 20 ms, for a server that is gone or busy. */
  static void pause() {
    pause(PAUSE);
  }

  static void pause(Duration time) {
    LockSupport.parkNanos(time.toNanos());
  }
}
