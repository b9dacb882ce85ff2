package io.ottla.http.metrics;

import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmRuntimeInfoMetric;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;

/**
 * The metrics of Java and of the process, as the library names them. Thread-safe.
 *
 * <p>Two kinds are left out. Searching for deadlocks stops all threads. The states of threads are
 * counted in the thread group of the caller, which is a virtual thread here.
 */
final class ProcessMetrics {
  private final PrometheusRegistry registry = new PrometheusRegistry();

  ProcessMetrics() {
    io.prometheus.metrics.instrumentation.jvm.ProcessMetrics.builder().register(registry);
    JvmRuntimeInfoMetric.builder().register(registry);
    JvmMemoryMetrics.builder().register(registry);
    JvmBufferPoolMetrics.builder().register(registry);
    JvmGarbageCollectorMetrics.builder().register(registry);
    JvmThreadsMetrics.builder().register(registry);
  }

  MetricSnapshots snapshots() {
    return registry.scrape(
        name -> !name.startsWith("jvm_threads_deadlocked") && !name.equals("jvm_threads_state"));
  }
}
