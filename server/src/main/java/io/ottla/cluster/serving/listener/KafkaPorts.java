package io.ottla.cluster.serving.listener;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the desired and the bound Kafka listener ports of one cluster's brokers. Broker k uses
 * port {@code firstPort + k - 1}. In a multi-node deployment, k is the node id. However, a node
 * that advertises an explicit port listens on {@code firstPort}, because its port mapping is
 * configured before it has an id. Thread-safe.
 */
public final class KafkaPorts {
  /** The port setting that disables the cluster's Kafka listeners. */
  public static final int NONE = -1;

  /** The port setting that selects the default ports from the server configuration. */
  public static final int DEFAULT = -2;

  /** The port setting that selects ephemeral ports. */
  public static final int ANY = 0;

  /** The highest valid TCP port. */
  public static final int MAX_PORT = 65_535;

  private final KafkaAddress address;
  private final boolean isMultiNode;

  /** The currently bound ports, by broker id. */
  private final Map<Integer, Integer> boundPorts = new ConcurrentHashMap<>();

  /** The last port bound by each broker, so that a restarted broker reuses its ephemeral port. */
  private final Map<Integer, Integer> lastBoundPorts = new ConcurrentHashMap<>();

  /** The messages of failed binds, by broker id. */
  private final Map<Integer, String> bindErrors = new ConcurrentHashMap<>();

  private volatile int setting;

  /**
   * Creates an instance with no bound ports.
   *
   * @param setting the first port, {@link #NONE}, {@link #DEFAULT} or {@link #ANY}
   */
  public KafkaPorts(KafkaAddress address, int setting, boolean isMultiNode) {
    this.address = address;
    this.isMultiNode = isMultiNode;
    this.setting = setting;
  }

  /** Changes the port setting. Listeners are closed and reopened asynchronously. */
  public void reconfigure(int newSetting) {
    setting = newSetting;
    lastBoundPorts.clear();
    bindErrors.clear();
    boundPorts.clear();
  }

  /** Returns the port setting: the first port, {@link #NONE}, {@link #DEFAULT} or {@link #ANY}. */
  public int setting() {
    return setting;
  }

  /** Returns the first port or {@link #ANY}, or empty if the cluster has no listeners. */
  public OptionalInt firstPort() {
    int current = setting;
    return switch (current) {
      case DEFAULT -> address.defaultPort();
      case NONE -> OptionalInt.empty();
      default -> OptionalInt.of(current);
    };
  }

  /**
   * Returns the port that a broker should bind or {@link #ANY}, or empty if it should not listen.
   */
  public OptionalInt desiredPort(int broker) {
    OptionalInt firstPort = firstPort();
    if (firstPort.isEmpty()) {
      return firstPort;
    }
    if (firstPort.getAsInt() == ANY) {
      return OptionalInt.of(lastBoundPorts.getOrDefault(broker, ANY));
    }
    return isMultiNode && advertised(0).port().isPresent()
        ? firstPort
        : OptionalInt.of(firstPort.getAsInt() + broker - 1);
  }

  /**
   * Returns the advertised address of a local broker.
   *
   * @param index the broker's zero-based index among the local brokers
   */
  public AdvertisedAddress advertised(int index) {
    List<AdvertisedAddress> addresses = address.advertised();
    AdvertisedAddress selected = addresses.get(index < addresses.size() ? index : 0);
    return usesDefaultPorts()
        ? selected
        : new AdvertisedAddress(selected.host(), OptionalInt.empty());
  }

  /** Returns whether the cluster listens on the ports that the server configuration describes. */
  public boolean usesDefaultPorts() {
    return setting != ANY && firstPort().equals(address.defaultPort());
  }

  /**
   * Returns a broker's ports of the extra listeners, which are open whenever its primary port is.
   */
  public List<ExtraListener.Binding> extraBindings(int broker) {
    if (!usesDefaultPorts()) {
      return List.of();
    }
    return address.extraListeners().stream()
        .map(listener ->
            listener.binding(
                isMultiNode && listener.advertised().port().isPresent() ? 0 : broker - 1))
        .toList();
  }

  /**
   * Returns whether the first port serves all local brokers. This is the case if a port is
   * advertised explicitly but there are fewer advertised addresses than brokers.
   */
  public boolean usesSinglePort(int brokerCount) {
    return address.advertised().size() < brokerCount && advertised(0).port().isPresent();
  }

  /** Records that a broker is listening on the port. */
  public void onBound(int broker, int port) {
    lastBoundPorts.put(broker, port);
    bindErrors.remove(broker);
    boundPorts.put(broker, port);
  }

  /** Records that a broker has stopped listening. */
  public void onClosed(int broker) {
    boundPorts.remove(broker);
    bindErrors.remove(broker);
  }

  /**
   * Records that a broker failed to bind its port.
   *
   * @param reason a message fragment that includes the port
   * @return true if the reason differs from the one already recorded for the broker
   */
  public boolean onBindFailed(int broker, String reason) {
    lastBoundPorts.remove(broker);
    return !reason.equals(bindErrors.put(broker, reason));
  }

  /**
   * Clears all bind errors. Called once every running broker has the listener that it should have.
   */
  public void clearBindErrors() {
    bindErrors.clear();
  }

  /** Returns a snapshot of the bound ports. */
  public Collection<Integer> boundPorts() {
    return List.copyOf(boundPorts.values());
  }

  /** Returns whether the port is bound, for the primary or an extra listener. */
  public boolean isBound(int port) {
    return boundPorts.containsValue(port)
        || boundPorts.keySet().stream()
            .flatMap(broker -> extraBindings(broker).stream())
            .anyMatch(binding -> binding.port() == port);
  }

  /** Returns the port on which a broker listens; empty if it does not. */
  public OptionalInt portOf(int broker) {
    Integer port = boundPorts.get(broker);
    return port == null ? OptionalInt.empty() : OptionalInt.of(port);
  }

  /**
   * Returns whether each broker's listener is in the desired state, or one has failed to bind. The
   * others stay closed after such a failure.
   *
   * @param runningBrokers the ids of the running local brokers
   */
  public boolean isReadyOrFailed(List<Integer> runningBrokers) {
    return !bindErrors.isEmpty()
        || runningBrokers.stream()
            .allMatch(broker -> desiredPort(broker).isPresent() == boundPorts.containsKey(broker));
  }

  /**
   * Returns whether any of the brokers has yet to bind its port for the first time. Returns false
   * after a bind error, because the server then continues without the listeners.
   */
  public boolean isInitialBindPending(List<Integer> runningBrokers) {
    return bindErrors.isEmpty()
        && runningBrokers.stream()
            .anyMatch(
                broker -> desiredPort(broker).isPresent() && !lastBoundPorts.containsKey(broker));
  }

  /** Returns the message of one of the current bind errors, or empty if there are none. */
  public Optional<String> bindError() {
    return bindErrors.values().stream().min(String::compareTo);
  }
}
