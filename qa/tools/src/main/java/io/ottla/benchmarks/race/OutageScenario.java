package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures how a broker crash or a full restart affects a producer that sends 1,000 records per
 * second.
 */
final class OutageScenario implements ComparisonScenario {
  private static final int RECORDS_PER_SECOND = 1_000;
  private static final int SECONDS = 25;
  private static final int PARTITIONS = 3;

  /**
   * The producer prints ten progress lines per second, so the outage starts after about three
   * seconds.
   */
  private static final int LINES_BEFORE_OUTAGE = 30;

  private final String name;
  private final boolean restartAll;
  private int runs;

  /**
   * Creates the scenario.
   *
   * @param restartAll true to shut down all brokers gracefully and restart them; false to crash one
   *     broker per run, round-robin
   */
  OutageScenario(String name, boolean restartAll) {
    this.name = name;
    this.restartAll = restartAll;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Map<String, Double> run(ComparisonHarness harness, BenchSetup setup)
      throws IOException, InterruptedException {
    String topic = harness.ensureTopic(setup, name, PARTITIONS);
    SystemUnderTest system = harness.system(setup);
    int broker = runs++ % SystemUnderTest.BROKERS + 1;
    AtomicInteger lines = new AtomicInteger();
    AtomicLong launchedNanos = new AtomicLong();
    AtomicLong firstAckNanos = new AtomicLong();
    CompletableFuture<Void> outage = new CompletableFuture<>();
    ProducerLoad load = new ProducerLoad(200, null, RECORDS_PER_SECOND, 0, 0);

    ProducerLoad.ProduceResult result =
        harness
            .produce(
                setup,
                topic,
                load,
                (long) RECORDS_PER_SECOND * SECONDS,
                line -> {
                  if (lines.incrementAndGet() == LINES_BEFORE_OUTAGE) {
                    Thread.ofVirtual()
                        .start(
                            () ->
                                complete(outage, () -> startOutage(system, broker, launchedNanos)));
                  } else if (launchedNanos.get() != 0) {
                    firstAckNanos.compareAndSet(0, System.nanoTime());
                  }
                })
            .result();
    try {
      outage.join();
    } catch (CompletionException e) {
      throw new IOException(e.getCause());
    }
    if (restartAll) {
      double startMs = (firstAckNanos.get() - launchedNanos.get()) / 1e6;
      return Map.of("ms from start to ack", startMs);
    }
    system.restart(broker);
    return Map.of("max latency ms", result.maxMs());
  }

  /** An action that may throw checked exceptions. */
  private interface OutageStep {
    void run() throws IOException, InterruptedException;
  }

  private static void complete(CompletableFuture<Void> future, OutageStep step) {
    try {
      step.run();
      future.complete(null);
    } catch (IOException | InterruptedException e) {
      future.completeExceptionally(e);
    }
  }

  private void startOutage(SystemUnderTest system, int broker, AtomicLong launchedNanos)
      throws IOException, InterruptedException {
    if (restartAll) {
      system.stop();
      launchedNanos.set(System.nanoTime());
      system.launch();
    } else {
      system.crash(broker);
    }
  }
}
