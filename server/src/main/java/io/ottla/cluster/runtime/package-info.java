/**
 * The deployment of this process, which creates, loads, restores and deletes its clusters. {@link
 * io.ottla.cluster.runtime.Deployment} is the entry point. It owns the clusters ({@code
 * runtime.cluster}), and each of those owns its brokers ({@code runtime.broker}).
 *
 * <p>Opened by {@code server}, and used for administration and monitoring, from any thread. The
 * provisioning lock serializes the operations that create, alter or delete clusters.
 *
 * <p>If the deletion of a cluster fails partway, the cluster is shown as {@code deleting}. The
 * request can be retried, and the next startup also resumes it. If nothing had been removed yet,
 * the cluster stays in service.
 */
@NullMarked
package io.ottla.cluster.runtime;

import org.jspecify.annotations.NullMarked;
