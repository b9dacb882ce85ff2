package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.ComparisonHarness.Protocol;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;

/**
 * Measures how fast workers drain a backlog. Nothing is published during a round, and the handlers
 * do no work.
 */
record JobScenario(int workerCount, Kind kind) implements ComparisonScenario {
  /** The part at the end of the first minute that is measured. */
  private static final int FIRST_MINUTE_FRACTION = 6;

  /** In the range of 100 to 300 that RabbitMQ's manual recommends for throughput. */
  private static final int PREFETCH = 250;

  /** The variants of the scenario. */
  enum Kind {
    /** Independent workers that each hold one job, on a warm system. */
    WARM,
    /** The same, measured at the end of their first minute on a new system. */
    FIRST_MINUTE,
    /** Like {@link #WARM}, but each worker may hold many jobs, which is every system's best. */
    PREFETCH
  }

  @Override
  public boolean appliesTo(Entrant entrant) {
    return !entrant.isKafka();
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    String queue = "jobs-" + workerCount + "-" + kind;
    JobQueues queues = (JobQueues) harness.system();
    queues.createQueue(queue);
    int prefetch = kind == Kind.PREFETCH ? PREFETCH : 1;
    Backlog backlog = new Backlog(harness, queue, workerCount * prefetch);
    try (Workers workers = new Workers(_ -> backlog.finishJob());
        backlog) {
      queues.startWorkers(queue, workerCount, prefetch, workers);
      if (kind == Kind.FIRST_MINUTE) {
        runFirstMinute(harness, backlog, workers);
      } else {
        harness.warmUpAndMeasure(Protocol.JOBS, duration -> backlog.measure(duration, workers));
      }
    }
  }

  /** The minute includes the time to refill the backlog. The first round to end after it counts. */
  private static void runFirstMinute(ComparisonHarness harness, Backlog backlog, Workers workers)
      throws IOException, InterruptedException {
    Duration minute = Duration.ofSeconds(harness.options().firstMinuteSeconds);
    long deadlineNanos = System.nanoTime() + minute.toNanos();
    Map<Metric, Double> metrics;
    do {
      metrics = backlog.measure(minute.dividedBy(FIRST_MINUTE_FRACTION), workers);
    } while (System.nanoTime() - deadlineNanos < 0);
    harness.save(metrics);
  }

  /** Keeps a queue filled, and lets handlers return only during a round. */
  private static final class Backlog implements AutoCloseable {
    private static final double FIRST_JOBS_PER_SECOND = 200;

    /** How much faster than the last a round may be, without running out of jobs. */
    private static final double HEADROOM = 1.5;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

    private final ComparisonHarness harness;
    private final String queue;
    private final Semaphore permits = new Semaphore(0);
    private final int heldJobs;
    private double jobsPerSecond = FIRST_JOBS_PER_SECOND;
    private long unfinishedJobs;

    Backlog(ComparisonHarness harness, String queue, int heldJobs) {
      this.harness = harness;
      this.queue = queue;
      this.heldJobs = heldJobs;
    }

    /** Blocks a handler, which is the only caller on another thread. */
    void finishJob() {
      permits.acquireUninterruptibly();
    }

    /** Runs a round, and repeats it with a larger backlog if it runs out of jobs. */
    Map<Metric, Double> measure(Duration duration, Workers workers)
        throws IOException, InterruptedException {
      while (true) {
        int jobs = heldJobs + (int) (HEADROOM * jobsPerSecond * duration.toMillis() / 1e3);
        fillTo(jobs + 2L * heldJobs);
        ResourceUsage before = harness.system().usage();
        long startNanos = System.nanoTime();
        permits.release(jobs);
        while (permits.availablePermits() > 0
            && System.nanoTime() - startNanos < duration.toNanos()) {
          Thread.sleep(CHECK_INTERVAL);
        }
        int finished = jobs - permits.drainPermits();
        jobsPerSecond = finished * 1e9 / (System.nanoTime() - startNanos);
        ResourceUsage after = harness.system().usage();
        unfinishedJobs -= finished;
        workers.checkNoFailure();
        if (finished < jobs) {
          Map<Metric, Double> metrics = after.since(before, finished);
          metrics.put(Metric.RATE, jobsPerSecond);
          metrics.put(Metric.CLIENT_CPU, after.clientCpuPercentSince(before));
          return metrics;
        }
      }
    }

    private void fillTo(long jobs) throws IOException, InterruptedException {
      try (JobPublisher publisher =
          JobPublisher.open(harness, queue, ProducerLoad.unthrottled(200))) {
        for (; unfinishedJobs < jobs; unfinishedJobs++) {
          publisher.publish(0);
        }
      }
    }

    /** Lets all handlers return. */
    @Override
    public void close() {
      permits.release(Integer.MAX_VALUE / 2);
    }
  }
}
