package io.ottla.benchmarks.load;

import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerRecord;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Sends events at a fixed rate, however long the answers take (an open loop). Measures each event
 * from the time at which it was due. So a server or client that halts is charged with all events
 * that waited.
 */
public final class PacedSends {
  private static final Duration LONGEST = Duration.ofMinutes(2);

  private final ProducerConfig config;
  private final String topic;
  private final long everyNanos;
  private final Histogram latencyNanos = new ConcurrentHistogram(LONGEST.toNanos(), 3);
  private final AtomicLong failures = new AtomicLong();

  public PacedSends(ProducerConfig config, String topic, int perSecond) {
    if (perSecond < 1) {
      throw new IllegalArgumentException("--rate must be at least 1");
    }
    this.config = config;
    this.topic = topic;
    this.everyNanos = Duration.ofSeconds(1).toNanos() / perSecond;
  }

  /** Sends events, prints the measurements and returns whether every event was acknowledged. */
  public boolean run(Duration warmUp, Duration measured, PrintStream out) {
    try (OttlaProducer producer = new OttlaProducer(config)) {
      PageViews views = new PageViews();
      send(producer, views, warmUp);
      latencyNanos.reset();
      long before = producer.requests();
      long startNanos = System.nanoTime();
      long events = send(producer, views, measured);
      double tookSeconds = (System.nanoTime() - startNanos) / 1e9;
      long requests = producer.requests() - before;
      out.printf(
          "%10s %11s %9s %9s %9s %9s %9s%n",
          "events/s", "requests/s", "p50 ms", "p90 ms", "p99 ms", "p99.9 ms", "max ms");
      out.printf(
          Locale.ROOT,
          "%,10.0f %,11.0f %9.2f %9.2f %9.2f %9.2f %9.2f%n",
          events / tookSeconds,
          requests / tookSeconds,
          millis(50),
          millis(90),
          millis(99),
          millis(99.9),
          millis(100));
    }
    if (failures.get() > 0) {
      out.println(failures.get() + " events failed");
    }
    return failures.get() == 0;
  }

  private double millis(double percentile) {
    return latencyNanos.getValueAtPercentile(percentile) / 1e6;
  }

  /**
   * Sends events for the given time and waits until all are answered. Returns the number of events.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // the callback gets the result
  private long send(OttlaProducer producer, PageViews views, Duration time) {
    long startNanos = System.nanoTime();
    long events = time.toNanos() / everyNanos;
    for (long i = 0; i < events; i++) {
      long dueNanos = startNanos + i * everyNanos;
      PageViews.View view = views.next();
      for (long left = dueNanos - System.nanoTime();
          left > 0;
          left = dueNanos - System.nanoTime()) {
        LockSupport.parkNanos(left);
      }
      producer.send(
          ProducerRecord.of(topic, view.user(), view.json()),
          (metadata, failure) -> {
            if (failure == null) {
              latencyNanos.recordValue(Math.min(System.nanoTime() - dueNanos, LONGEST.toNanos()));
            } else {
              failures.incrementAndGet();
            }
          });
    }
    producer.flush();
    return events;
  }
}
