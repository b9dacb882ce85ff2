/**
 * The interfaces through which services access a cluster: its metadata, its data groups, and the
 * registry of readers waiting for new records. Implemented by {@code cluster.runtime} and by tests.
 */
@NullMarked
package io.ottla.cluster.api;

import org.jspecify.annotations.NullMarked;
