/**
 * The brokers of a cluster: their settings, state and SQL catalog, and how they start, stop and
 * restart after a failure. {@link io.ottla.cluster.runtime.broker.Broker} is the entry point.
 *
 * <p>Only {@code cluster.runtime.cluster} manages brokers. Each cluster serializes their starts and
 * stops on one lifecycle thread. Any thread may read a broker's state. Another thread per cluster
 * writes the catalogs.
 */
@NullMarked
package io.ottla.cluster.runtime.broker;

import org.jspecify.annotations.NullMarked;
