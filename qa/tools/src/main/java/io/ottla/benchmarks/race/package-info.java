/**
 * Benchmark that compares Ottla with Kafka, PostgreSQL, RabbitMQ and NATS. Each server runs in its
 * own network namespace. A single thread drives the scenarios and appends their results to a file,
 * from which all reports are derived.
 */
@NullMarked
package io.ottla.benchmarks.race;

import org.jspecify.annotations.NullMarked;
