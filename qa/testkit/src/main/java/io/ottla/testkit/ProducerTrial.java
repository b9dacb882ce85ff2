package io.ottla.testkit;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * A trial of a Kafka client's idempotent producer. While the producer sends the numbers from 0 to
 * one partition, connections are cut, its leaders crash and the server is killed. Afterwards the
 * partition must have each number once and in order. One owner at a time.
 *
 * <p>A trial has one round, unless {@code -Dottla.faults} says otherwise. Each round has one crash,
 * one kill and {@value #CUTS_OF_A_ROUND} cuts. {@code -Dottla.records} is the least number of
 * records, and {@code -Dottla.seed} repeats the choices of another trial.
 */
public final class ProducerTrial implements AutoCloseable {
  /** The topic to whose only partition the producer sends. */
  public static final String TOPIC = "numbers";

  private static final int CUTS_OF_A_ROUND = 50;
  private static final int LEAST_RECORDS_OF_A_ROUND = 6_000;
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final Duration BETWEEN_LOOKS = Duration.ofMillis(5);

  /** Clients are told this address, where only the proxies listen. */
  private static final String PROXIED = "127.0.0.2";

  private final int rounds = Integer.getInteger("ottla.faults", 1);
  private final long leastRecords = Long.getLong("ottla.records", 0);
  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final SplittableRandom random = new SplittableRandom(seed);
  private final RandomCuts cuts = new RandomCuts(random.split());
  private final List<CuttingProxy> proxies = new ArrayList<>();
  private final KafkaCluster cluster;

  /** A producer that sends the numbers from 0, in this order, until it is told to stop. */
  public interface Sender {
    /**
     * Returns how many numbers are acknowledged so far.
     *
     * @throws IOException if the producer has reported an error
     */
    long acked() throws IOException;

    /** Stops sending, and returns how many numbers were sent. All of them are acknowledged. */
    long finish() throws IOException, InterruptedException;
  }

  /**
   * What has happened in a trial.
   *
   * @param sent the number of records that the partition must have
   * @param longestWait the longest time in which no record was acknowledged
   */
  public record Outcome(
      long seed, int crashes, int kills, long cuts, long sent, Duration longestWait) {}

  private ProducerTrial(KafkaCluster cluster) {
    this.cluster = cluster;
  }

  /** Starts a server in an existing directory, with a proxy before each of its brokers. */
  public static ProducerTrial start(Path directory) throws IOException, InterruptedException {
    ProducerTrial trial = new ProducerTrial(KafkaCluster.start(directory, PROXIED));
    try {
      trial.cluster.createTopic(TOPIC, 1);
      int first = trial.cluster.firstPort();
      for (int port = first; port < first + KafkaCluster.BROKERS; port++) {
        trial.proxies.add(
            CuttingProxy.open(new InetSocketAddress(PROXIED, port), port, trial.cuts));
      }
    } catch (IOException | InterruptedException e) {
      trial.close();
      throw e;
    }
    return trial;
  }

  /** The cluster to which the producer sends. */
  public KafkaCluster cluster() {
    return cluster;
  }

  /** The choices of this trial, for those of the producer. */
  public SplittableRandom random() {
    return random;
  }

  /**
   * Lets everything fail while the producer sends, and then lets the producer finish.
   *
   * @throws IOException if the producer reports an error, or gets no answer for a minute
   */
  public Outcome run(Sender sender) throws IOException, InterruptedException {
    try {
      return attack(sender);
    } catch (IOException e) {
      throw new IOException("the trial with the seed " + seed + " has failed", e);
    }
  }

  private Outcome attack(Sender sender) throws IOException, InterruptedException {
    Progress progress = new Progress(sender);
    long most = Math.max(LEAST_RECORDS_OF_A_ROUND, leastRecords / rounds) * 2 / 3;
    for (int round = 0; round < rounds; round++) {
      progress.await(random.nextLong(most));
      int leader = leader(progress);
      cluster.crash(leader);
      progress.await(random.nextLong(most));
      cluster.revive(leader);
      progress.await(random.nextLong(most));
      cluster.killAndStartAgain();
    }
    while (cutConnections() < (long) rounds * CUTS_OF_A_ROUND || progress.acked < leastRecords) {
      progress.await(1);
    }
    cuts.end();
    long sent = sender.finish();
    return new Outcome(
        seed, rounds, rounds, cutConnections(), sent, Duration.ofNanos(progress.longestNanos));
  }

  /** Returns the leader of the partition. There is none for a moment after a restart. */
  private int leader(Progress progress) throws IOException, InterruptedException {
    int leader = cluster.leaderOf(TOPIC);
    while (leader == 0) {
      progress.await(1);
      leader = cluster.leaderOf(TOPIC);
    }
    return leader;
  }

  private long cutConnections() {
    return proxies.stream().mapToLong(proxy -> proxy.requestCuts() + proxy.answerCuts()).sum();
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    for (CuttingProxy proxy : proxies) {
      proxy.close();
    }
  }

  /** Looks how far a producer is. One owner at a time. */
  private static final class Progress {
    private final Sender sender;
    private long acked;
    private long atNanos = System.nanoTime();
    private long longestNanos;

    Progress(Sender sender) {
      this.sender = sender;
    }

    /** Waits until so many more numbers than now are acknowledged. */
    void await(long more) throws IOException, InterruptedException {
      look();
      long wanted = acked + more;
      while (acked < wanted) {
        LoadPause.pause(BETWEEN_LOOKS);
        look();
      }
    }

    private void look() throws IOException {
      long now = sender.acked();
      long waitedNanos = System.nanoTime() - atNanos;
      if (waitedNanos > PATIENCE_NANOS) {
        throw new IOException("nothing was acknowledged for a minute after " + acked + " records");
      }
      if (now > acked) {
        acked = now;
        longestNanos = Math.max(longestNanos, waitedNanos);
        atNanos += waitedNanos;
      }
    }
  }

  /** Cuts each connection soon, until this is to end. Thread-safe. */
  private static final class RandomCuts implements CuttingProxy.Cuts {
    private static final int MOST_REQUEST_BYTES = 20_000;
    private static final int MOST_ANSWER_BYTES = 2_500;

    private final SplittableRandom random;
    private boolean ended;

    RandomCuts(SplittableRandom random) {
      this.random = random;
    }

    /** Leaves new connections whole. */
    synchronized void end() {
      ended = true;
    }

    @Override
    public synchronized long requestBytes() {
      return ended ? NEVER : random.nextInt(2_000, MOST_REQUEST_BYTES);
    }

    @Override
    public synchronized long answerBytes() {
      return ended ? NEVER : random.nextInt(1_500, MOST_ANSWER_BYTES);
    }

    @Override
    public synchronized boolean abrupt() {
      return random.nextBoolean();
    }
  }
}
