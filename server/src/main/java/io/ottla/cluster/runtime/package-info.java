/**
 * The deployment of this process, which creates, loads, restores and deletes its clusters. {@link
 * io.ottla.cluster.runtime.Deployment} is the entry point. It owns the clusters ({@code
 * runtime.cluster}), and each of those owns its brokers ({@code runtime.broker}).
 *
 * <p>Opened by {@code server}, and used for administration and monitoring, from any thread. The
 * provisioning lock serializes the operations that create, alter or delete clusters.
 */
@NullMarked
package io.ottla.cluster.runtime;

import org.jspecify.annotations.NullMarked;
