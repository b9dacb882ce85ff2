package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What a producer of 1,000 records a second notices of an outage: a broker that is lost, or a
 * restart of all.
 */
final class OutageRace implements RaceScenario {
  private static final int PER_SECOND = 1_000;
  private static final int SECONDS = 25;
  private static final int PARTITIONS = 3;

  /** Lines come ten times a second, so the outage begins after about three seconds. */
  private static final int LINES_BEFORE = 30;

  private final String name;
  private final boolean all;
  private int runs;

  /**
   * Creates an outage.
   *
   * @param all whether all brokers are stopped in an orderly way and started again; otherwise one
   *     is killed, each in its turn
   */
  OutageRace(String name, boolean all) {
    this.name = name;
    this.all = all;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Map<String, Double> run(Track track, Entrant entrant)
      throws IOException, InterruptedException {
    String topic = track.topic(entrant, name, PARTITIONS);
    Contestant system = track.system(entrant);
    int broker = runs++ % Contestant.BROKERS + 1;
    AtomicInteger lines = new AtomicInteger();
    AtomicLong launchedNanos = new AtomicLong();
    AtomicLong answeredNanos = new AtomicLong();
    CompletableFuture<Void> outage = new CompletableFuture<>();
    Produce load = new Produce(200, null, PER_SECOND, 0, 0);

    Produce.ProduceResult result =
        track
            .produce(
                entrant,
                topic,
                load,
                (long) PER_SECOND * SECONDS,
                line -> {
                  if (lines.incrementAndGet() == LINES_BEFORE) {
                    Thread.ofVirtual()
                        .start(() -> complete(outage, () -> begin(system, broker, launchedNanos)));
                  } else if (launchedNanos.get() != 0) {
                    answeredNanos.compareAndSet(0, System.nanoTime());
                  }
                })
            .result();
    try {
      outage.join();
    } catch (CompletionException e) {
      throw new IOException(e.getCause());
    }
    if (all) {
      double startMs = (answeredNanos.get() - launchedNanos.get()) / 1e6;
      return Map.of("ms from start to ack", startMs);
    }
    system.revive(broker);
    return Map.of("longest wait ms", result.maxMs());
  }

  /** A step that can fail. */
  private interface OutageStep {
    void run() throws IOException, InterruptedException;
  }

  private static void complete(CompletableFuture<Void> done, OutageStep step) {
    try {
      step.run();
      done.complete(null);
    } catch (IOException | InterruptedException e) {
      done.completeExceptionally(e);
    }
  }

  private void begin(Contestant system, int broker, AtomicLong launchedNanos)
      throws IOException, InterruptedException {
    if (all) {
      system.stop();
      launchedNanos.set(System.nanoTime());
      system.launch();
    } else {
      system.crash(broker);
    }
  }
}
