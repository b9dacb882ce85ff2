package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.ComparisonHarness.Protocol;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Measures the time from when a job is due to be published until a handler starts, with 16 idle
 * workers and 100 jobs per second.
 */
record JobDelayScenario() implements ComparisonScenario {
  private static final String QUEUE = "job-delay";
  private static final int WORKERS = 16;
  private static final int JOBS_PER_SECOND = 100;

  @Override
  public boolean appliesTo(Entrant entrant) {
    return !entrant.isKafka();
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    JobQueues queues = (JobQueues) harness.system();
    queues.createQueue(QUEUE);
    Recorder delayMicros = new Recorder(3);
    Semaphore handled = new Semaphore(0);
    try (Workers workers =
            new Workers(
                job -> {
                  delayMicros.recordValue(
                      (System.nanoTime() - JobPublisher.dueNanosOf(job)) / 1_000);
                  handled.release();
                });
        JobPublisher publisher =
            JobPublisher.open(harness, QUEUE, ProducerLoad.atRate(JOBS_PER_SECOND))) {
      queues.startWorkers(QUEUE, WORKERS, workers);
      harness.warmUpAndMeasure(
          Protocol.JOBS,
          duration -> {
            int jobs = Math.toIntExact(JOBS_PER_SECOND * duration.toSeconds());
            ResourceUsage before = harness.system().usage();
            publishEvenly(publisher, jobs);
            if (!handled.tryAcquire(jobs, Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
              workers.checkNoFailure();
              throw new IOException("not all jobs were delivered");
            }
            Map<Metric, Double> metrics = harness.system().usage().since(before, jobs);
            Histogram delays = delayMicros.getIntervalHistogram();
            metrics.put(Metric.P50, delays.getValueAtPercentile(50) / 1e3);
            metrics.put(Metric.P99, delays.getValueAtPercentile(99) / 1e3);
            return metrics;
          });
    }
  }

  private static void publishEvenly(JobPublisher publisher, int jobs) {
    long startNanos = System.nanoTime();
    for (int i = 0; i < jobs; i++) {
      long dueNanos = startNanos + TimeUnit.SECONDS.toNanos(i) / JOBS_PER_SECOND;
      while (dueNanos - System.nanoTime() > 0) {
        LockSupport.parkNanos(dueNanos - System.nanoTime());
      }
      publisher.publish(dueNanos);
    }
  }
}
