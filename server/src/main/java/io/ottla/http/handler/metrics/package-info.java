/**
 * The {@code GET /metrics} endpoint and the HTTP server's request counters. This is the only
 * package that depends on the Prometheus library. {@link io.ottla.http.handler.metrics.Metric}
 * lists all Ottla metrics.
 */
@NullMarked
package io.ottla.http.handler.metrics;

import org.jspecify.annotations.NullMarked;
