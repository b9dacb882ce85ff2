package io.ottla.torture.hostile;

import io.ottla.torture.history.Findings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs all kinds of hostile clients concurrently, each on its own threads. Controlled by the fault
 * injection thread only.
 */
public final class HostileClients {
  private static final int THREADS_PER_KIND = 2;
  private static final long RECONNECT_NANOS = 20_000_000;

  private final List<Abuse> abuses = new ArrayList<>();
  private final Map<String, LongAdder> completedCounts = new TreeMap<>();
  private final InetSocketAddress server;
  private final boolean usesTls;
  private final String topic;
  private final ResponseTally responses;
  private final SplittableRandom random;

  /**
   * Creates the clients without starting them.
   *
   * @param topic a topic reserved for these clients
   * @param findings receives an anomaly for each response that indicates a server failure
   * @param random the source of all random choices
   */
  public HostileClients(URI url, String topic, Findings findings, SplittableRandom random) {
    this.server = new InetSocketAddress(url.getHost(), url.getPort());
    this.usesTls = url.getScheme().equals("https");
    this.topic = topic;
    this.responses = new ResponseTally(findings);
    this.random = random;
    abuses.addAll(ExpensiveBodies.all());
    abuses.addAll(MalformedHttp.all());
    abuses.addAll(StallingClients.all());
    abuses.addAll(AbandoningClients.all());
    abuses.forEach(abuse -> completedCounts.put(abuse.title(), new LongAdder()));
  }

  /**
   * Starts all clients. They run until the returned session is closed.
   *
   * @param token the bearer token to authenticate with
   * @param thinkTime delay after each action of a client
   */
  public Session start(String token, Duration thinkTime) {
    Session session = new Session();
    TargetServer target =
        new TargetServer(server, usesTls, token, topic, responses, session.stopped::get);
    for (Abuse abuse : abuses) {
      for (int i = 0; i < THREADS_PER_KIND; i++) {
        SplittableRandom threadRandom = random.split();
        session.threads.add(
            Thread.startVirtualThread(() -> runClient(abuse, target, thinkTime, threadRandom)));
      }
    }
    return session;
  }

  private void runClient(
      Abuse abuse, TargetServer target, Duration thinkTime, SplittableRandom threadRandom) {
    while (!target.shouldStop().getAsBoolean()) {
      try {
        abuse.action().run(target, abuse.title(), threadRandom);
        completedCounts.get(abuse.title()).increment();
      } catch (IOException e) {
        // The server or this process is temporarily out of connections.
        LockSupport.parkNanos(RECONNECT_NANOS);
      }
      LockSupport.parkNanos(thinkTime.toNanos());
    }
  }

  /** Returns the number of completed actions of each kind of client, by title. */
  public Map<String, Long> counts() {
    Map<String, Long> counts = new TreeMap<>();
    completedCounts.forEach((title, count) -> counts.put(title, count.sum()));
    return counts;
  }

  /** Returns the number of responses by status and error code. */
  public Map<String, Integer> responseCounts() {
    return responses.counts();
  }

  /** A handle to the running clients. Not thread-safe. */
  public static final class Session implements AutoCloseable {
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final List<Thread> threads = new ArrayList<>();

    private Session() {}

    /** Stops all clients and waits for their threads to exit. */
    @Override
    public void close() {
      stopped.set(true);
      for (Thread thread : threads) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return;
        }
      }
    }
  }
}
