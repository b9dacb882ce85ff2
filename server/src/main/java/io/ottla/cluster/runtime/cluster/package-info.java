/**
 * One running cluster: its Raft groups, its clock, its limits and the location of its brokers.
 * {@link io.ottla.cluster.runtime.cluster.Cluster} is the entry point, and leaves what differs
 * between one node and several to its {@link io.ottla.cluster.runtime.cluster.ClusterMode}.
 *
 * <p>Only the deployment in {@code cluster.runtime} may open, start and close a cluster. Requests
 * use it from any thread, mostly through {@code cluster.api}. Each background task has its own
 * thread.
 */
@NullMarked
package io.ottla.cluster.runtime.cluster;

import org.jspecify.annotations.NullMarked;
