/**
 * The identity files that record which deployment, cluster and broker a directory belongs to, and
 * the handling of directories that do not match them.
 *
 * <p>This code runs on the thread that opens a cluster or starts a broker, never on the request
 * path.
 */
@NullMarked
package io.ottla.cluster.directory.identity;

import org.jspecify.annotations.NullMarked;
