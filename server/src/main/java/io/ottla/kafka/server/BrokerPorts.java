package io.ottla.kafka.server;

import io.ottla.cluster.api.KafkaEndpoints;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.serving.listener.ExtraListener;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a Kafka listener open for each running broker in this process, and closes all others. The
 * listeners are reconciled after each change of a cluster or broker. A port that is in use by
 * another process is retried periodically. Thread-safe.
 */
public final class BrokerPorts implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerPorts.class);
  private static final Duration RECONCILE_INTERVAL = Duration.ofMillis(100);
  private static final long RETRY_BACKOFF_NANOS = Duration.ofSeconds(1).toNanos();

  private final TopicResolver resolver;
  private final PortOpener opener;
  private final RecurringTask task;

  /** The open ports. This and the following field are guarded by {@code this}. */
  private final Map<BrokerKey, OpenPort> openPorts = new HashMap<>();

  /** The time of the next attempt for each cluster that failed to bind a port. */
  private final Map<UUID, Long> nextRetryNanos = new HashMap<>();

  /** A factory for listeners. */
  @FunctionalInterface
  public interface PortOpener {
    /**
     * Opens a listener for a broker. Port 0 selects an ephemeral port.
     *
     * @throws IOException if the port is in use
     */
    KafkaListener open(ListenerBroker broker, int port) throws IOException;
  }

  private record BrokerKey(UUID clusterId, int broker) {}

  /**
   * An open port.
   *
   * @param requestedPort the requested port number, or 0 for an ephemeral port
   * @param extraListeners the broker's extra listeners, which open and close with its primary one
   */
  private record OpenPort(
      KafkaPorts ports,
      int requestedPort,
      KafkaListener listener,
      List<KafkaListener> extraListeners) {
    boolean matches(int desiredPort) {
      return desiredPort == requestedPort || desiredPort == listener.port();
    }
  }

  private BrokerPorts(TopicResolver resolver, PortOpener opener) {
    this.resolver = resolver;
    this.opener = opener;
    this.task =
        RecurringTask.onDemand(
            "kafka-ports", RECONCILE_INTERVAL, resolver.controlPlaneTracker(), this::runOnce);
  }

  private synchronized Duration runOnce() {
    reconcile();
    return nextRetryNanos.isEmpty() ? IdleTracker.MAX_SLEEP : Duration.ofNanos(RETRY_BACKOFF_NANOS);
  }

  /** Opens the ports of all clusters, and keeps reconciling them in the background until closed. */
  public static BrokerPorts start(TopicResolver resolver, PortOpener opener) {
    BrokerPorts ports = new BrokerPorts(resolver, opener);
    ports.reconcile();
    ports.task.start(Thread.ofVirtual());
    return ports;
  }

  /** Reconciles the listeners now, instead of at the next interval. */
  public synchronized void reconcile() {
    if (task.isClosed()) {
      return;
    }
    List<ServingCluster> clusters = resolver.clusters();
    // A new cluster may need the ports of a deleted one.
    closeIf(key -> clusters.stream().noneMatch(cluster -> cluster.id().equals(key.clusterId())));
    Set<BrokerKey> desired = new HashSet<>();
    for (ServingCluster cluster : clusters) {
      cluster.kafkaEndpoints().ifPresent(endpoints -> reconcile(cluster, endpoints, desired));
    }
    closeIf(key -> !desired.contains(key));
    nextRetryNanos.keySet().retainAll(clusters.stream().map(ServingCluster::id).toList());
  }

  private void closeIf(Predicate<BrokerKey> condition) {
    openPorts.keySet().stream().filter(condition).toList().forEach(this::close);
  }

  /**
   * Opens or rebinds a cluster's listeners, and adds the brokers that need one to {@code desired}.
   */
  private void reconcile(ServingCluster cluster, KafkaEndpoints endpoints, Set<BrokerKey> desired) {
    KafkaPorts ports = endpoints.ports();
    List<Integer> missing = new ArrayList<>();
    for (int broker : endpoints.runningLocalBrokers()) {
      BrokerKey key = new BrokerKey(cluster.id(), broker);
      ports
          .desiredPort(broker)
          .ifPresent(port -> {
            desired.add(key);
            OpenPort current = openPorts.get(key);
            if (current != null && current.matches(port)) {
              registerIfAbsent(key, current);
            } else {
              close(key);
              missing.add(broker);
            }
          });
    }
    if (missing.isEmpty()) {
      ports.clearBindErrors();
      nextRetryNanos.remove(cluster.id());
      return;
    }
    Long nextRetry = nextRetryNanos.get(cluster.id());
    if (nextRetry == null || nextRetry - System.nanoTime() <= 0 || ports.bindError().isEmpty()) {
      open(cluster, ports, missing);
    }
  }

  /**
   * Registers an open port with its cluster. This must be repeated if the cluster's port setting is
   * changed and then changed back, which clears the registration.
   */
  private static void registerIfAbsent(BrokerKey key, OpenPort current) {
    if (current.ports().portOf(key.broker()).isEmpty()) {
      current.ports().onBound(key.broker(), current.listener().port());
    }
  }

  /**
   * Opens the brokers' ports in order. If one is in use, closes those opened so far, so that one of
   * two servers competing for the same ports gets all of them.
   */
  private void open(ServingCluster cluster, KafkaPorts ports, List<Integer> brokers) {
    List<BrokerKey> opened = new ArrayList<>();
    for (int broker : brokers) {
      int port = ports.desiredPort(broker).orElse(KafkaPorts.ANY);
      BrokerKey key = new BrokerKey(cluster.id(), broker);
      try {
        KafkaListener listener = opener.open(new ListenerBroker(cluster, broker), port);
        OpenPort openPort = new OpenPort(ports, port, listener, new ArrayList<>());
        openPorts.put(key, openPort);
        opened.add(key);
        for (ExtraListener.Binding binding : ports.extraBindings(broker)) {
          port = binding.port();
          openPort
              .extraListeners()
              .add(opener.open(new ListenerBroker(cluster, broker, binding.listener()), port));
        }
      } catch (IOException e) {
        opened.forEach(this::close);
        nextRetryNanos.put(cluster.id(), System.nanoTime() + RETRY_BACKOFF_NANOS);
        if (ports.onBindFailed(broker, describeBindFailure(port, e))) {
          LOG.warn(
              "cannot open Kafka listener, retrying: cluster={} port={} reason={}",
              cluster.name(),
              port,
              e.getMessage());
        }
        return;
      }
    }
    for (BrokerKey key : opened) {
      registerIfAbsent(key, openPorts.get(key));
    }
    cluster.onListenersChanged();
    LOG.info(
        "listening for Kafka clients: cluster={} ports={}",
        cluster.name(),
        opened.stream().map(key -> openPorts.get(key).listener().port()).toList());
  }

  /** Only the message distinguishes a port conflict from other failures to bind. */
  private static String describeBindFailure(int port, IOException failure) {
    String reason = String.valueOf(failure.getMessage());
    return "port "
        + port
        + (reason.contains("in use") ? " is in use" : " cannot be opened: " + reason);
  }

  private void close(BrokerKey key) {
    OpenPort removed = openPorts.remove(key);
    if (removed != null) {
      removed.ports().onClosed(key.broker());
      closeInBackground(removed.listener());
      removed.extraListeners().forEach(BrokerPorts::closeInBackground);
    }
  }

  private static void closeInBackground(KafkaListener listener) {
    listener.initiateShutdown();
    Thread.ofVirtual().name("close-kafka-port").start(listener::close);
  }

  /** Closes all ports. */
  @Override
  public synchronized void close() {
    task.close();
    List.copyOf(openPorts.keySet()).forEach(this::close);
  }
}
