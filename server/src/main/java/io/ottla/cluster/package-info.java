/**
 * Runs clusters and their brokers on one or more nodes. It has three jobs: {@code serving} takes
 * requests to the data groups, {@code node} manages the nodes of a multi-node deployment, and
 * {@code backup} keeps a cluster in a bucket. Besides these, {@code directory} has a node's data
 * directories, and {@code maintenance} a cluster's background tasks.
 *
 * <p>{@code runtime} starts and stops all of them, and implements the interfaces in {@code api},
 * which services use.
 */
@NullMarked
package io.ottla.cluster;

import org.jspecify.annotations.NullMarked;
