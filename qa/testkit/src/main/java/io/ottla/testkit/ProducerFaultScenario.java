package io.ottla.testkit;

import io.ottla.driver.DisconnectingProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A fault scenario for a Kafka client's idempotent producer. While the producer sends consecutive
 * integers from 0 to one partition, the scenario drops connections, crashes the leader and kills
 * the server. Afterwards, the partition must contain each integer exactly once and in order. Not
 * thread-safe.
 *
 * <p>{@code -Dottla.faults} sets the number of rounds (default 1). Each round adds one crash, one
 * kill and at least {@value #DISCONNECTS_PER_ROUND} disconnects. {@code -Dottla.records} sets the
 * minimum number of records, and {@code -Dottla.seed} replays the random choices of an earlier run.
 */
public final class ProducerFaultScenario implements AutoCloseable {
  /** The single-partition topic to which the producer sends. */
  public static final String TOPIC = "numbers";

  private static final int DISCONNECTS_PER_ROUND = 50;
  private static final int MIN_RECORDS_PER_ROUND = 6_000;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /** The advertised host, on which only the proxies listen. */
  private static final String PROXY_HOST = "127.0.0.2";

  private final int rounds = Integer.getInteger("ottla.faults", 1);
  private final long minRecords = Long.getLong("ottla.records", 0);
  private final long seed = Seeds.current();
  private final SplittableRandom random = new SplittableRandom(seed);
  private final RandomDisconnects disconnects = new RandomDisconnects(random.split());
  private final List<DisconnectingProxy> proxies = new ArrayList<>();
  private final KafkaCluster cluster;

  /** The producer under test, which sends consecutive integers from 0 until it is stopped. */
  public interface Sender {
    /**
     * Returns the number of records acknowledged so far.
     *
     * @throws IOException if the producer has reported an error
     */
    long acked() throws IOException;

    /** Stops sending, waits until all records are acknowledged, and returns their number. */
    long finish() throws IOException, InterruptedException;
  }

  /**
   * A summary of a run.
   *
   * @param sent the number of records that the partition must contain
   * @param maxStall the maximum time without an acknowledgement
   */
  public record Outcome(
      long seed, int crashes, int kills, long disconnects, long sent, Duration maxStall) {}

  private ProducerFaultScenario(KafkaCluster cluster) {
    this.cluster = cluster;
  }

  /** Starts a server in an existing directory, with a proxy in front of each broker. */
  public static ProducerFaultScenario start(Path directory)
      throws IOException, InterruptedException {
    ProducerFaultScenario scenario =
        new ProducerFaultScenario(KafkaCluster.start(directory, PROXY_HOST));
    try {
      scenario.cluster.createTopic(TOPIC, 1);
      int firstPort = scenario.cluster.firstPort();
      for (int port = firstPort; port < firstPort + KafkaCluster.BROKERS; port++) {
        scenario.proxies.add(
            DisconnectingProxy.open(
                new InetSocketAddress(PROXY_HOST, port), port, scenario.disconnects));
      }
    } catch (IOException | InterruptedException e) {
      scenario.close();
      throw e;
    }
    return scenario;
  }

  /** Returns the cluster under test. */
  public KafkaCluster cluster() {
    return cluster;
  }

  /**
   * Returns the scenario's seeded generator, so that the producer's random choices are reproducible
   * too.
   */
  public SplittableRandom random() {
    return random;
  }

  /**
   * Injects the faults while the producer is sending, and then lets it finish.
   *
   * @throws IOException if the producer reports an error or hangs
   */
  public Outcome run(Sender sender) throws IOException, InterruptedException {
    try {
      return injectFaults(sender);
    } catch (IOException e) {
      throw new IOException("the fault scenario failed with seed " + seed, e);
    }
  }

  private Outcome injectFaults(Sender sender) throws IOException, InterruptedException {
    Progress progress = new Progress(sender);
    long maxRecordsPerStep = Math.max(MIN_RECORDS_PER_ROUND, minRecords / rounds) * 2 / 3;
    for (int round = 0; round < rounds; round++) {
      progress.awaitAcks(random.nextLong(maxRecordsPerStep));
      int leader = awaitLeader(progress);
      cluster.crash(leader);
      progress.awaitAcks(random.nextLong(maxRecordsPerStep));
      cluster.restart(leader);
      progress.awaitAcks(random.nextLong(maxRecordsPerStep));
      cluster.killAndRestart();
    }
    while (disconnectCount() < (long) rounds * DISCONNECTS_PER_ROUND
        || progress.acked < minRecords) {
      progress.awaitAcks(1);
    }
    disconnects.disable();
    long sent = sender.finish();
    return new Outcome(
        seed, rounds, rounds, disconnectCount(), sent, Duration.ofNanos(progress.maxStallNanos));
  }

  /** Returns the partition leader, waiting for the election after a restart if necessary. */
  private int awaitLeader(Progress progress) throws IOException, InterruptedException {
    int leader = cluster.leaderOf(TOPIC);
    while (leader == 0) {
      progress.awaitAcks(1);
      leader = cluster.leaderOf(TOPIC);
    }
    return leader;
  }

  private long disconnectCount() {
    return proxies.stream()
        .mapToLong(proxy -> proxy.requestDisconnects() + proxy.responseDisconnects())
        .sum();
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    for (DisconnectingProxy proxy : proxies) {
      proxy.close();
    }
  }

  /** Tracks the producer's acknowledgements and detects stalls. Not thread-safe. */
  private static final class Progress {
    private final Sender sender;
    private long acked;
    private long lastProgressNanos = System.nanoTime();
    private long maxStallNanos;

    Progress(Sender sender) {
      this.sender = sender;
    }

    /** Blocks until the given number of additional records have been acknowledged. */
    void awaitAcks(long count) throws IOException, InterruptedException {
      poll();
      long target = acked + count;
      while (acked < target) {
        LoadPause.pause(POLL_INTERVAL);
        poll();
      }
    }

    private void poll() throws IOException {
      long currentAcked = sender.acked();
      long stallNanos = System.nanoTime() - lastProgressNanos;
      if (stallNanos > HangTimeout.DURATION.toNanos()) {
        throw new IOException("acknowledgements stopped after " + acked + " records");
      }
      if (currentAcked > acked) {
        acked = currentAcked;
        maxStallNanos = Math.max(maxStallNanos, stallNanos);
        lastProgressNanos += stallNanos;
      }
    }
  }

  /** Drops every connection after a small random number of bytes, until disabled. Thread-safe. */
  private static final class RandomDisconnects implements DisconnectingProxy.DisconnectPolicy {
    private static final int MAX_REQUEST_BYTES = 20_000;
    private static final int MAX_RESPONSE_BYTES = 2_500;

    private final SplittableRandom random;
    private boolean disabled;

    RandomDisconnects(SplittableRandom random) {
      this.random = random;
    }

    /** Stops injecting disconnects into new connections. */
    synchronized void disable() {
      disabled = true;
    }

    @Override
    public synchronized long requestBytes() {
      return disabled ? NEVER : random.nextInt(2_000, MAX_REQUEST_BYTES);
    }

    @Override
    public synchronized long responseBytes() {
      return disabled ? NEVER : random.nextInt(1_500, MAX_RESPONSE_BYTES);
    }

    @Override
    public synchronized boolean shouldReset() {
      return random.nextBoolean();
    }
  }
}
