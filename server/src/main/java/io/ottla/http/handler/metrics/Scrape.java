package io.ottla.http.handler.metrics;

import io.ottla.platform.metrics.Histogram;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the values of one scrape, by metric and labels. To limit cardinality, a metric with a
 * {@code topic} label has at most {@link #MAX_SERIES} series, plus one overflow series that
 * aggregates the rest. Not thread-safe.
 */
final class Scrape {
  /** The maximum number of series of a per-topic metric. */
  static final int MAX_SERIES = 1_000;

  /** The label value of the overflow series. It is not a valid topic or cluster name. */
  static final String OTHER = "(other)";

  private static final double NANOS_PER_SECOND = 1e9;
  private static final String SECONDS_SUFFIX = "_seconds";
  private static final String BYTES_SUFFIX = "_bytes";

  private final Map<Metric, Map<List<String>, Double>> values = new EnumMap<>(Metric.class);
  private final Map<Metric, Map<List<String>, Histogram.Snapshot>> histograms =
      new EnumMap<>(Metric.class);

  /**
   * Adds a value to a series.
   *
   * @param labels the label values, in the order of the metric's label names
   */
  void add(Metric metric, double value, String... labels) {
    Map<List<String>, Double> series = values.computeIfAbsent(metric, _ -> new LinkedHashMap<>());
    List<String> key = List.of(labels);
    if (metric.labels().contains("topic") && !series.containsKey(key) && isFull(series)) {
      key = Collections.nCopies(labels.length, OTHER);
    }
    // A sum of ages is meaningless, so use the maximum.
    boolean isAge = metric == Metric.LAG_TIME || metric == Metric.IDLE_TIME;
    series.merge(key, value, isAge ? Double::max : Double::sum);
  }

  /** Adds an integer value to a series. */
  void add(Metric metric, long value, String... labels) {
    add(metric, (double) value, labels);
  }

  private static boolean isFull(Map<List<String>, Double> series) {
    return series.size() >= MAX_SERIES;
  }

  /** Adds 1 for true or 0 for false. */
  void add(Metric metric, boolean value, String... labels) {
    add(metric, value ? 1 : 0, labels);
  }

  /**
   * Sets a histogram series. If the metric's unit is seconds, the samples must be in nanoseconds.
   */
  void set(Metric metric, Histogram histogram, String... labels) {
    histograms
        .computeIfAbsent(metric, _ -> new LinkedHashMap<>())
        .put(List.of(labels), histogram.snapshot());
  }

  /** Converts the collected values to Prometheus snapshots. */
  List<MetricSnapshot> snapshots() {
    List<MetricSnapshot> snapshots = new ArrayList<>();
    values.forEach((metric, series) -> snapshots.add(snapshot(metric, series)));
    histograms.forEach((metric, series) -> snapshots.add(histogram(metric, series)));
    return snapshots;
  }

  private static MetricSnapshot snapshot(Metric metric, Map<List<String>, Double> series) {
    if (metric.type() == MetricType.COUNTER) {
      List<CounterDataPointSnapshot> points = new ArrayList<>(series.size());
      series.forEach((labels, value) ->
          points.add(new CounterDataPointSnapshot(value, labels(metric, labels), null, 0)));
      return new CounterSnapshot(metadata(metric), points);
    }
    List<GaugeDataPointSnapshot> points = new ArrayList<>(series.size());
    series.forEach((labels, value) ->
        points.add(new GaugeDataPointSnapshot(value, labels(metric, labels), null)));
    return new GaugeSnapshot(metadata(metric), points);
  }

  private static MetricSnapshot histogram(
      Metric metric, Map<List<String>, Histogram.Snapshot> series) {
    double scale = metric.fullName().endsWith(SECONDS_SUFFIX) ? NANOS_PER_SECOND : 1;
    List<HistogramDataPointSnapshot> points = new ArrayList<>(series.size());
    series.forEach((labels, snapshot) ->
        points.add(
            HistogramDataPointSnapshot.builder()
                .classicHistogramBuckets(buckets(snapshot, scale))
                .sum(snapshot.sum() / scale)
                .labels(labels(metric, labels))
                .build()));
    return new HistogramSnapshot(metadata(metric), points);
  }

  private static ClassicHistogramBuckets buckets(Histogram.Snapshot snapshot, double scale) {
    double[] bounds = new double[snapshot.counts().length];
    for (int i = 0; i < snapshot.bounds().length; i++) {
      bounds[i] = snapshot.bounds()[i] / scale;
    }
    bounds[bounds.length - 1] = Double.POSITIVE_INFINITY;
    return ClassicHistogramBuckets.of(bounds, snapshot.counts());
  }

  private static Labels labels(Metric metric, List<String> values) {
    return Labels.of(metric.labels(), values);
  }

  private static MetricMetadata metadata(Metric metric) {
    String name = metric.fullName();
    if (metric.type() == MetricType.COUNTER) {
      name = name.substring(0, name.length() - "_total".length());
    }
    return new MetricMetadata(name, metric.help(), unit(name));
  }

  private static @Nullable Unit unit(String name) {
    if (name.endsWith(SECONDS_SUFFIX)) {
      return Unit.SECONDS;
    }
    return name.endsWith(BYTES_SUFFIX) ? Unit.BYTES : null;
  }
}
