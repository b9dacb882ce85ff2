/**
 * The race against Kafka: both systems as processes of their own, loaded by Kafka's own tools and
 * by Ottla's client library. One thread runs all of it.
 */
@NullMarked
package io.ottla.benchmarks.race;

import org.jspecify.annotations.NullMarked;
