package io.ottla.kafka.server;

import io.ottla.cluster.api.KafkaEndpoints;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.kafka.request.ListenerBroker;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a port for each running broker of this process, and closes the ports of the others. A loop
 * compares the open ports with the wanted ones ten times a second, unless the deployment is idle. A
 * port that another program has is tried again every few seconds. Thread-safe.
 */
public final class BrokerPorts implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerPorts.class);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final long RETRY_NANOS = Duration.ofSeconds(1).toNanos();

  private final TopicDirectory directory;
  private final PortOpener opener;
  private final RecurringTask task;

  /** The open ports. Guarded by this object, as is everything below. */
  private final Map<BrokerKey, OpenPort> open = new HashMap<>();

  /** The times at which clusters without all their ports are tried again. */
  private final Map<UUID, Long> nextTryNanos = new HashMap<>();

  /** Opens a port. */
  @FunctionalInterface
  public interface PortOpener {
    /**
     * Opens a port for a broker; 0 stands for any free one.
     *
     * @throws IOException if the port is taken
     */
    KafkaListener open(ListenerBroker seat, int port) throws IOException;
  }

  private record BrokerKey(UUID clusterId, int broker) {}

  /**
   * An open port.
   *
   * @param asked the number that was asked for, which may be 0
   */
  private record OpenPort(KafkaPorts ports, int asked, KafkaListener listener) {
    boolean is(int wanted) {
      return wanted == asked || wanted == listener.port();
    }
  }

  private BrokerPorts(TopicDirectory directory, PortOpener opener) {
    this.directory = directory;
    this.opener = opener;
    this.task = new RecurringTask("kafka-ports", PAUSE, directory.idleTracker(), this::look);
  }

  /** Opens the ports of all clusters, and keeps them as they should be until it is closed. */
  public static BrokerPorts start(TopicDirectory directory, PortOpener opener) {
    BrokerPorts ports = new BrokerPorts(directory, opener);
    ports.look();
    ports.task.start(Thread.ofVirtual());
    return ports;
  }

  private synchronized void look() {
    if (task.isClosed()) {
      return;
    }
    Set<BrokerKey> wanted = new HashSet<>();
    for (ServingCluster cluster : directory.clusters()) {
      cluster.kafkaEndpoints().ifPresent(entrances -> look(cluster, entrances, wanted));
    }
    for (BrokerKey place : List.copyOf(open.keySet())) {
      if (!wanted.contains(place)) {
        close(place);
      }
    }
  }

  /** Opens and moves the ports of a cluster, and adds its brokers that should have one. */
  private void look(ServingCluster cluster, KafkaEndpoints entrances, Set<BrokerKey> wanted) {
    KafkaPorts ports = entrances.ports();
    List<Integer> missing = new ArrayList<>();
    for (int broker : entrances.runningLocalBrokers()) {
      BrokerKey place = new BrokerKey(cluster.id(), broker);
      ports
          .desiredPort(broker)
          .ifPresent(
              port -> {
                wanted.add(place);
                OpenPort now = open.get(place);
                if (now != null && now.is(port)) {
                  noteOpen(place, now);
                } else {
                  close(place);
                  missing.add(broker);
                }
              });
    }
    if (missing.isEmpty()) {
      ports.clearBindErrors();
      nextTryNanos.remove(cluster.id());
      return;
    }
    Long nextTry = nextTryNanos.get(cluster.id());
    if (nextTry == null || nextTry - System.nanoTime() <= 0 || ports.bindError().isEmpty()) {
      open(cluster, ports, missing);
    }
  }

  /** Notes an open port again if its cluster has made another choice, and then the former one. */
  private static void noteOpen(BrokerKey place, OpenPort now) {
    if (now.ports().portOf(place.broker()).isEmpty()) {
      now.ports().onBound(place.broker(), now.listener().port());
    }
  }

  /**
   * Opens the ports of these brokers in order. If one is taken, the ones before it are let go, so
   * that of two servers that want the same ports one gets them all.
   */
  private void open(ServingCluster cluster, KafkaPorts ports, List<Integer> brokers) {
    List<BrokerKey> made = new ArrayList<>();
    for (int broker : brokers) {
      int port = ports.desiredPort(broker).orElse(KafkaPorts.ANY);
      BrokerKey place = new BrokerKey(cluster.id(), broker);
      try {
        KafkaListener listener = opener.open(new ListenerBroker(cluster, broker), port);
        open.put(place, new OpenPort(ports, port, listener));
        made.add(place);
      } catch (IOException e) {
        made.forEach(this::close);
        nextTryNanos.put(cluster.id(), System.nanoTime() + RETRY_NANOS);
        if (ports.onBindFailed(broker, "port " + port + " is in use")) {
          LOG.warn(
              "Kafka's clients cannot connect, trying again: cluster={} port={} reason={}",
              cluster.name(),
              port,
              e.getMessage());
        }
        return;
      }
    }
    for (BrokerKey place : made) {
      noteOpen(place, open.get(place));
    }
    LOG.info(
        "Kafka's clients can connect: cluster={} ports={}",
        cluster.name(),
        made.stream().map(place -> open.get(place).listener().port()).toList());
  }

  private void close(BrokerKey place) {
    OpenPort gone = open.remove(place);
    if (gone != null) {
      gone.ports().onClosed(place.broker());
      gone.listener().end();
      Thread.ofVirtual().name("close-kafka-port").start(gone.listener()::close);
    }
  }

  /** Closes all ports. */
  @Override
  public synchronized void close() {
    task.close();
    List.copyOf(open.keySet()).forEach(this::close);
  }
}
