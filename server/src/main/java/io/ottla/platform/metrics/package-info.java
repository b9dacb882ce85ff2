/**
 * Histograms and per-topic traffic counters. Any thread may update them. Independent of the format
 * in which metrics are exported.
 */
@NullMarked
package io.ottla.platform.metrics;

import org.jspecify.annotations.NullMarked;
