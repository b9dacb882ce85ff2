package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * Sends a load on its own thread until it is closed. Must be controlled from a single thread.
 *
 * <p>At a fixed rate, latency counts from the time at which a record was due, so a producer that
 * falls behind does not hide the delay.
 */
final class RunningProducer implements AutoCloseable {
  private final Recorder latencyMicros = new Recorder(Duration.ofHours(1).toNanos() / 1_000, 3);
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private volatile boolean closed;

  private RunningProducer() {}

  static RunningProducer start(ComparisonHarness harness, String topic, ProducerLoad load)
      throws IOException, InterruptedException {
    List<byte[]> values = load.values();
    RecordSender sender = harness.system().openSender(topic, load, harness.options());
    RunningProducer producer = new RunningProducer();
    producer.thread.execute(() -> producer.sendUntilClosed(sender, values, load.perSecond()));
    return producer;
  }

  private void sendUntilClosed(RecordSender sender, List<byte[]> values, int perSecond) {
    long startNanos = System.nanoTime();
    try (sender) {
      for (long i = 0; !closed; i++) {
        long dueNanos =
            perSecond == 0 ? System.nanoTime() : startNanos + (long) (i * 1e9 / perSecond);
        while (perSecond > 0 && dueNanos - System.nanoTime() > 0) {
          LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        sender.send(
            values.get((int) (i % values.size())), failure -> onCompletion(dueNanos, failure));
      }
    } catch (RuntimeException e) {
      firstFailure.compareAndSet(null, e);
    }
  }

  private void onCompletion(long dueNanos, @Nullable Throwable failure) {
    if (failure == null) {
      latencyMicros.recordValue((System.nanoTime() - dueNanos) / 1_000);
      acknowledged.incrementAndGet();
    } else {
      firstFailure.compareAndSet(null, failure);
    }
  }

  /** Returns the number of records acknowledged so far. Throws if any record has failed. */
  long acknowledged() throws IOException {
    checkNoFailure();
    return acknowledged.get();
  }

  /** Waits for the given time, and returns the throughput, latency and resource usage during it. */
  Map<Metric, Double> measure(SystemUnderTest system, Duration duration)
      throws IOException, InterruptedException {
    ResourceUsage before = system.usage();
    latencyMicros.reset();
    Thread.sleep(duration);
    ResourceUsage after = system.usage();
    Histogram latencies = latencyMicros.getIntervalHistogram();
    checkNoFailure();

    Map<Metric, Double> metrics = after.since(before, latencies.getTotalCount());
    metrics.put(Metric.RATE, latencies.getTotalCount() / after.secondsSince(before));
    metrics.put(Metric.CLIENT_CPU, after.clientCpuPercentSince(before));
    if (latencies.getTotalCount() > 0) {
      metrics.put(Metric.P50, latencies.getValueAtPercentile(50) / 1e3);
      metrics.put(Metric.P99, latencies.getValueAtPercentile(99) / 1e3);
    }
    return metrics;
  }

  private void checkNoFailure() throws IOException {
    Throwable failure = firstFailure.get();
    if (failure != null) {
      throw new IOException("a record was not acknowledged: " + failure, failure);
    }
  }

  /** Stops sending and waits for the outstanding records. Throws if any record has failed. */
  @Override
  public void close() throws IOException {
    closed = true;
    thread.close();
    checkNoFailure();
  }
}
