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
 * The values of one scrape, gathered by metric and labels. A metric with the label {@code topic}
 * has at most {@link #MOST_SERIES} series; all others are added up in one more. One owner.
 */
final class Scrape {
  /** The largest number of series of a metric by topic. */
  static final int MOST_SERIES = 1_000;

  /** The label of everything beyond the limit. No topic or cluster can have this name. */
  static final String OTHER = "(other)";

  private static final double NANOS_PER_SECOND = 1e9;
  private static final String SECONDS = "_seconds";
  private static final String BYTES = "_bytes";

  private final Map<Metric, Map<List<String>, Double>> values = new EnumMap<>(Metric.class);
  private final Map<Metric, Map<List<String>, Histogram.Snapshot>> histograms =
      new EnumMap<>(Metric.class);

  /** Adds a value to a series. Labels are values only, in the order of the metric's label names. */
  void add(Metric metric, double value, String... labels) {
    Map<List<String>, Double> series = values.computeIfAbsent(metric, _ -> new LinkedHashMap<>());
    List<String> key = List.of(labels);
    if (metric.labels().contains("topic") && !series.containsKey(key) && isFull(series)) {
      key = Collections.nCopies(labels.length, OTHER);
    }
    // A sum of ages would say nothing.
    series.merge(key, value, metric == Metric.LAG_TIME ? Double::max : Double::sum);
  }

  /** Adds a whole number to a series. */
  void add(Metric metric, long value, String... labels) {
    add(metric, (double) value, labels);
  }

  private static boolean isFull(Map<List<String>, Double> series) {
    return series.size() >= MOST_SERIES;
  }

  /** Adds a value of 1 or 0. */
  void add(Metric metric, boolean value, String... labels) {
    add(metric, value ? 1 : 0, labels);
  }

  /** Sets a histogram. Its values are nanoseconds if the metric's unit is seconds. */
  void set(Metric metric, Histogram histogram, String... labels) {
    histograms
        .computeIfAbsent(metric, _ -> new LinkedHashMap<>())
        .put(List.of(labels), histogram.snapshot());
  }

  /** Returns the gathered values as the library writes them. */
  List<MetricSnapshot> snapshots() {
    List<MetricSnapshot> snapshots = new ArrayList<>();
    values.forEach((metric, series) -> snapshots.add(snapshot(metric, series)));
    histograms.forEach((metric, series) -> snapshots.add(histogram(metric, series)));
    return snapshots;
  }

  private static MetricSnapshot snapshot(Metric metric, Map<List<String>, Double> series) {
    if (metric.type() == Metric.Type.COUNTER) {
      List<CounterDataPointSnapshot> points = new ArrayList<>(series.size());
      series.forEach(
          (labels, value) ->
              points.add(new CounterDataPointSnapshot(value, labels(metric, labels), null, 0)));
      return new CounterSnapshot(metadata(metric), points);
    }
    List<GaugeDataPointSnapshot> points = new ArrayList<>(series.size());
    series.forEach(
        (labels, value) ->
            points.add(new GaugeDataPointSnapshot(value, labels(metric, labels), null)));
    return new GaugeSnapshot(metadata(metric), points);
  }

  private static MetricSnapshot histogram(
      Metric metric, Map<List<String>, Histogram.Snapshot> series) {
    double scale = metric.fullName().endsWith(SECONDS) ? NANOS_PER_SECOND : 1;
    List<HistogramDataPointSnapshot> points = new ArrayList<>(series.size());
    series.forEach(
        (labels, seen) ->
            points.add(
                HistogramDataPointSnapshot.builder()
                    .classicHistogramBuckets(buckets(seen, scale))
                    .sum(seen.sum() / scale)
                    .labels(labels(metric, labels))
                    .build()));
    return new HistogramSnapshot(metadata(metric), points);
  }

  private static ClassicHistogramBuckets buckets(Histogram.Snapshot seen, double scale) {
    double[] bounds = new double[seen.counts().length];
    for (int i = 0; i < seen.bounds().length; i++) {
      bounds[i] = seen.bounds()[i] / scale;
    }
    bounds[bounds.length - 1] = Double.POSITIVE_INFINITY;
    return ClassicHistogramBuckets.of(bounds, seen.counts());
  }

  private static Labels labels(Metric metric, List<String> values) {
    return Labels.of(metric.labels(), values);
  }

  private static MetricMetadata metadata(Metric metric) {
    String name = metric.fullName();
    if (metric.type() == Metric.Type.COUNTER) {
      name = name.substring(0, name.length() - "_total".length());
    }
    return new MetricMetadata(name, metric.help(), unit(name));
  }

  private static @Nullable Unit unit(String name) {
    if (name.endsWith(SECONDS)) {
      return Unit.SECONDS;
    }
    return name.endsWith(BYTES) ? Unit.BYTES : null;
  }
}
