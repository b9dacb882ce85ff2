/**
 * {@code GET /metrics}, and the counts of a server's own requests. Only this package knows
 * Prometheus. {@link io.ottla.http.handler.metrics.Metric} lists every metric of the server.
 */
@NullMarked
package io.ottla.http.handler.metrics;

import org.jspecify.annotations.NullMarked;
