/**
 * Where clusters lie: the directories in which they may be, the lock that keeps other processes
 * out, and the groups and members that follow from a cluster's identity.
 */
@NullMarked
package io.ottla.cluster.directory.layout;

import org.jspecify.annotations.NullMarked;
