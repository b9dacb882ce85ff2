/**
 * The in-memory history of topic traffic and consumer group lag over the last hour. The {@code
 * service.monitoring} package records the samples and serves queries from them.
 */
@NullMarked
package io.ottla.service.monitoring.history;

import org.jspecify.annotations.NullMarked;
