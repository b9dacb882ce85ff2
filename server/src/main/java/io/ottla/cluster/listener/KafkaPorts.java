package io.ottla.cluster.listener;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/**
 * The ports on which the brokers of one cluster listen for Kafka's clients: those that they should
 * have, and those that are open. Broker k has the k-th port from the first on. Thread-safe.
 */
public final class KafkaPorts {
  /** The choice of a cluster that has no ports. */
  public static final int NONE = -1;

  /** The choice of the cluster that has the ports which the server's settings name. */
  public static final int USUAL = -2;

  /** The choice of a cluster whose brokers take any free ports. */
  public static final int ANY = 0;

  /** The highest number of a port. */
  public static final int HIGHEST = 65_535;

  private static final long PAUSE_NANOS = Duration.ofMillis(5).toNanos();

  private final KafkaAddress address;

  /** The ports that are open, by broker. */
  private final Map<Integer, Integer> open = new ConcurrentHashMap<>();

  /** The ports that brokers had, by broker. One that took any port gets the same one again. */
  private final Map<Integer, Integer> former = new ConcurrentHashMap<>();

  /** Why ports are not open, by broker. */
  private final Map<Integer, String> troubles = new ConcurrentHashMap<>();

  private volatile int chosen;

  /**
   * Creates the ports of a cluster, none of which is open.
   *
   * @param chosen the first port, or one of {@link #NONE}, {@link #USUAL} and {@link #ANY}
   */
  public KafkaPorts(KafkaAddress address, int chosen) {
    this.address = address;
    this.chosen = chosen;
  }

  /** Takes another choice. The ports are opened and closed a moment later. */
  public void choose(int other) {
    chosen = other;
    former.clear();
    troubles.clear();
    open.clear();
  }

  /** Returns the choice: the first port, {@link #NONE}, {@link #USUAL} or {@link #ANY}. */
  public int chosen() {
    return chosen;
  }

  /** Returns the first port, or {@link #ANY}; empty if the cluster has none. */
  public OptionalInt first() {
    int now = chosen;
    return switch (now) {
      case USUAL -> address.usualPort();
      case NONE -> OptionalInt.empty();
      default -> OptionalInt.of(now);
    };
  }

  /** Returns the port on which a broker should listen, or {@link #ANY}; empty if on none. */
  public OptionalInt wanted(int broker) {
    OptionalInt first = first();
    if (first.isEmpty()) {
      return first;
    }
    return OptionalInt.of(
        first.getAsInt() == ANY ? former.getOrDefault(broker, ANY) : first.getAsInt() + broker - 1);
  }

  /**
   * Returns where clients are told to find a broker of this process.
   *
   * @param index the broker's place among those of this process, from 0
   */
  public AdvertisedAddress advertised(int index) {
    List<AdvertisedAddress> all = address.advertised();
    AdvertisedAddress one = all.get(index < all.size() ? index : 0);
    return first().equals(address.usualPort())
        ? one
        : new AdvertisedAddress(one.host(), OptionalInt.empty());
  }

  /**
   * Returns whether the first port serves all of so many brokers in this process. It does if
   * clients are told a port, but there is not one for each broker.
   */
  public boolean isOneForAll(int brokers) {
    return address.advertised().size() < brokers && advertised(0).port().isPresent();
  }

  /** Notes that a broker listens. */
  public void opened(int broker, int port) {
    former.put(broker, port);
    troubles.remove(broker);
    open.put(broker, port);
  }

  /** Notes that a broker does not listen any more. */
  public void closed(int broker) {
    open.remove(broker);
    troubles.remove(broker);
  }

  /**
   * Notes that a broker cannot listen.
   *
   * @param reason a clause that names the port
   * @return whether this was not known yet
   */
  public boolean failed(int broker, String reason) {
    former.remove(broker);
    return !reason.equals(troubles.put(broker, reason));
  }

  /** Notes that all running brokers listen that should. */
  public void settled() {
    troubles.clear();
  }

  /** Returns all ports that are open. */
  public Collection<Integer> open() {
    return List.copyOf(open.values());
  }

  /** Returns the port on which a broker listens; empty if it does not. */
  public OptionalInt portOf(int broker) {
    Integer port = open.get(broker);
    return port == null ? OptionalInt.empty() : OptionalInt.of(port);
  }

  /**
   * Waits until these brokers listen, or until it is known why they cannot.
   *
   * @param running the brokers of this process that run
   */
  public void await(List<Integer> running, Duration longest) {
    long startNanos = System.nanoTime();
    while (!running.stream().allMatch(this::isSettled)
        && System.nanoTime() - startNanos < longest.toNanos()) {
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  /**
   * Returns whether one of these brokers still waits for its first port. It does not if ports could
   * not be opened, as the server then goes on without them.
   */
  public boolean areOpening(List<Integer> running) {
    return troubles.isEmpty()
        && running.stream()
            .anyMatch(broker -> wanted(broker).isPresent() && !former.containsKey(broker));
  }

  private boolean isSettled(int broker) {
    return wanted(broker).isPresent() == open.containsKey(broker) || troubles.containsKey(broker);
  }

  /** Returns why a broker does not listen on its port, as a clause; empty if none has failed. */
  public Optional<String> trouble() {
    return troubles.values().stream().min(String::compareTo);
  }

  /** The addresses on which the ports are opened, and which clients are told. */
  public KafkaAddress address() {
    return address;
  }
}
