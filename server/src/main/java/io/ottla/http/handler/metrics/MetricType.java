package io.ottla.http.handler.metrics;

/** The Prometheus metric types in use. */
public enum MetricType {
  COUNTER,
  GAUGE,
  HISTOGRAM
}
