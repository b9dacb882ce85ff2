package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Measures the time from when a job is due to be published until a waiting receiver has it, at a
 * low, even rate.
 *
 * @param count the number of receivers
 */
record JobDelayScenario(Receiver receiver, int count, Sender sender) implements ComparisonScenario {
  /** Few enough that a job still finds an idle worker. */
  private static final int WARM_UP_JOBS_IN_FLIGHT = 3;

  /** The small profile does not allow the connections of many more. */
  private static final int MAX_SMALL_PROFILE_RECEIVERS = 256;

  /** The kinds of clients that publish the records. */
  enum Sender {
    /** The system's own Java producer. */
    LIBRARY,
    /** Kafka's producer. */
    KAFKA,
    /** A {@link PlainSender}, which works only with Ottla. */
    PLAIN
  }

  @Override
  public boolean appliesTo(Entrant entrant) {
    return switch (entrant) {
      case OTTLA, OTTLA_SINGLE -> true;
      case OTTLA_SMALL -> count <= MAX_SMALL_PROFILE_RECEIVERS;
      case RABBITMQ -> sender == Sender.LIBRARY;
      case POSTGRES, NATS -> sender == Sender.LIBRARY && receiver == Receiver.WORKER;
      case KAFKA, KAFKA_FSYNC -> sender == Sender.KAFKA;
    };
  }

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    String name = harness.scenarioName();
    Deliveries deliveries = new Deliveries(receiver.readsAll() ? count : 1);
    try (Workers workers = deliveries.workers) {
      if (harness.system() instanceof OttlaNodes ottla) {
        receiver.start(ottla, name, count, workers);
      } else if (harness.system() instanceof JobQueues queues) {
        queues.createQueue(name);
        queues.startWorkers(name, count, 1, workers);
      } else {
        harness.system().ensureTopic(name, SystemUnderTest.BROKERS);
        Receiver.startConsumers(harness.system(), name, count, workers);
      }
      try (JobPublisher publisher = openPublisher(harness, name, workers)) {
        warmUp(publisher, deliveries, harness.nextWarmUpTime(receiver.protocol()));
        ComparisonHarness.Round round =
            duration -> countAndMeasure(harness, publisher, deliveries, duration);
        round.measure(harness.settleTime());
        harness.measure(round);
      }
    }
  }

  private JobPublisher openPublisher(ComparisonHarness harness, String name, Workers workers)
      throws IOException, InterruptedException {
    ProducerLoad load = ProducerLoad.atRate(harness.options().jobsPerSecond);
    return switch (sender) {
      case LIBRARY -> JobPublisher.open(harness, name, load);
      case KAFKA -> new JobPublisher(harness.system().openSender(name, load, harness.options()));
      case PLAIN ->
          new JobPublisher(
              new PlainSender(
                  ((OttlaNodes) harness.system()).httpAddress(1),
                  name,
                  receiver == Receiver.LIBRARY_BY_KEY,
                  workers,
                  receiver == Receiver.PUBLISHER ? workers::handle : _ -> {}));
    };
  }

  /**
   * Publishes a job whenever one has arrived. A JVM optimizes a method after thousands of calls,
   * which would take minutes at the measured rate, both in a server and in this process.
   */
  private static void warmUp(JobPublisher publisher, Deliveries deliveries, Duration duration)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + duration.toNanos();
    for (int i = 0; i < WARM_UP_JOBS_IN_FLIGHT; i++) {
      publisher.publish(System.nanoTime());
    }
    while (System.nanoTime() - deadlineNanos < 0) {
      deliveries.await(1);
      publisher.publish(System.nanoTime());
    }
    deliveries.await(WARM_UP_JOBS_IN_FLIGHT);
  }

  private static Map<Metric, Double> countAndMeasure(
      ComparisonHarness harness, JobPublisher publisher, Deliveries deliveries, Duration duration)
      throws IOException, InterruptedException {
    SystemUnderTest system = harness.system();
    int jobs = Math.toIntExact(harness.options().jobsPerSecond * duration.toSeconds());
    if (!system.entrant().isOttla()) {
      return measure(harness, publisher, deliveries, jobs);
    }
    OttlaCounters before = OttlaCounters.read(system);
    Map<Metric, Double> metrics = measure(harness, publisher, deliveries, jobs);
    OttlaCounters after = OttlaCounters.read(system);
    metrics.putAll(after.since(before, jobs));
    System.err.println(after.describeSince(before, jobs));
    return metrics;
  }

  private static Map<Metric, Double> measure(
      ComparisonHarness harness, JobPublisher publisher, Deliveries deliveries, int jobs)
      throws IOException, InterruptedException {
    ResourceUsage before = harness.system().usage();
    publishEvenly(publisher, jobs, harness.options().jobsPerSecond);
    deliveries.await(jobs);
    ResourceUsage after = harness.system().usage();
    Map<Metric, Double> metrics = after.since(before, jobs);
    Histogram delays = deliveries.delayMicros.getIntervalHistogram();
    metrics.put(Metric.P50, delays.getValueAtPercentile(50) / 1e3);
    metrics.put(Metric.P99, delays.getValueAtPercentile(99) / 1e3);
    metrics.put(Metric.CLIENT_CPU, after.clientCpuPercentSince(before));
    return metrics;
  }

  private static void publishEvenly(JobPublisher publisher, int jobs, int perSecond) {
    long startNanos = System.nanoTime();
    for (int i = 0; i < jobs; i++) {
      long dueNanos = startNanos + TimeUnit.SECONDS.toNanos(i) / perSecond;
      while (dueNanos - System.nanoTime() > 0) {
        LockSupport.parkNanos(dueNanos - System.nanoTime());
      }
      publisher.publish(dueNanos);
    }
  }

  /** Counts and times the jobs that arrive. Thread-safe. */
  private static final class Deliveries {
    private final Recorder delayMicros = new Recorder(3);
    private final Semaphore arrived = new Semaphore(0);
    private final Workers workers = new Workers(this::onArrival);
    private final int perJob;

    Deliveries(int perJob) {
      this.perJob = perJob;
    }

    private void onArrival(String job) {
      delayMicros.recordValue((System.nanoTime() - JobPublisher.dueNanosOf(job)) / 1_000);
      arrived.release();
    }

    void await(int jobs) throws IOException, InterruptedException {
      boolean isComplete =
          arrived.tryAcquire(jobs * perJob, Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      workers.checkNoFailure();
      if (!isComplete) {
        throw new IOException("not all jobs were delivered");
      }
    }
  }
}
