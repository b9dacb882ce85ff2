/**
 * Runs clusters and their brokers on one or more nodes: membership, placement, reassignment,
 * forwarding and maintenance. Services use the interfaces in {@code cluster.api}, which {@code
 * cluster.runtime} implements.
 */
@NullMarked
package io.ottla.cluster;

import org.jspecify.annotations.NullMarked;
