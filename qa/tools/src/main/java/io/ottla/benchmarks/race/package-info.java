/**
 * Benchmark that compares Ottla with Kafka. Both run as separate processes, under load from the
 * Kafka performance tools and the Ottla client library. A single thread drives the benchmark.
 */
@NullMarked
package io.ottla.benchmarks.race;

import org.jspecify.annotations.NullMarked;
