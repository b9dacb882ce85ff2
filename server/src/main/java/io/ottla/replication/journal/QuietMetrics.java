package io.ottla.replication.journal;

import io.ottla.platform.metrics.Histogram;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.UncheckedAutoCloseable;

/**
 * A Ratis metrics provider that records only journal fsync latency. The default provider takes a
 * dozen timings per proposal, which would go unused. Thread-safe.
 *
 * <p>Ratis loads this class through {@code META-INF/services} and creates one instance per process,
 * so all brokers in a process share the histogram.
 */
public final class QuietMetrics extends MetricRegistries {
  private static final LongCounter NOOP_COUNTER =
      new LongCounter() {
        @Override
        public void inc(long n) {}

        @Override
        public void dec(long n) {}

        @Override
        public long getCount() {
          return 0;
        }
      };

  private static final Timekeeper.Context NOOP_CONTEXT =
      new Timekeeper.Context() {
        @Override
        public long stop() {
          return 0;
        }

        @Override
        public UncheckedAutoCloseable toAutoCloseable() {
          return Timekeeper.NOOP;
        }
      };

  private static final Timekeeper NOOP_TIMER = () -> NOOP_CONTEXT;

  private static final Histogram JOURNAL_FSYNC_TIMES = Histogram.ofNanos();

  private static final Timekeeper FSYNC_TIMER =
      () -> {
        long startNanos = System.nanoTime();
        return () -> {
          long elapsedNanos = System.nanoTime() - startNanos;
          JOURNAL_FSYNC_TIMES.add(elapsedNanos);
          return elapsedNanos;
        };
      };

  /** Returns the fsync latency of all journals in this process, in nanoseconds. */
  public static Histogram journalFsyncTimes() {
    return JOURNAL_FSYNC_TIMES;
  }

  @Override
  public void clear() {}

  @Override
  public RatisMetricRegistry create(MetricRegistryInfo info) {
    return new Registry(info);
  }

  @Override
  public boolean remove(MetricRegistryInfo info) {
    return true;
  }

  @Override
  public Optional<RatisMetricRegistry> get(MetricRegistryInfo info) {
    return Optional.of(new Registry(info));
  }

  @Override
  public Set<MetricRegistryInfo> getMetricRegistryInfos() {
    return Set.of();
  }

  @Override
  public Collection<RatisMetricRegistry> getMetricRegistries() {
    return List.of();
  }

  @Override
  public void addReporterRegistration(
      Consumer<RatisMetricRegistry> register, Consumer<RatisMetricRegistry> unregister) {}

  @Override
  public void enableJmxReporter() {}

  @Override
  public void enableConsoleReporter(TimeDuration rate) {}

  private record Registry(MetricRegistryInfo info) implements RatisMetricRegistry {
    @Override
    public Timekeeper timer(String name) {
      return name.equals(SegmentedRaftLogMetrics.RAFT_LOG_SYNC_TIME) ? FSYNC_TIMER : NOOP_TIMER;
    }

    @Override
    public LongCounter counter(String name) {
      return NOOP_COUNTER;
    }

    @Override
    public boolean remove(String name) {
      return true;
    }

    @Override
    public <T> void gauge(String name, Supplier<Supplier<T>> gauge) {}

    @Override
    public MetricRegistryInfo getMetricRegistryInfo() {
      return info;
    }
  }
}
