/**
 * The layout of clusters: the rules for log directories, the lock that excludes other processes
 * from the data directories, and the replication groups derived from a cluster's identity.
 */
@NullMarked
package io.ottla.cluster.directory.layout;

import org.jspecify.annotations.NullMarked;
