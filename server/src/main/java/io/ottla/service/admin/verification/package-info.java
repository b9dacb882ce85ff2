/**
 * Compares the replicas of a cluster's partitions, for {@code GET /cluster/{name}/check}. Called by
 * {@code http} on its virtual threads.
 */
@NullMarked
package io.ottla.service.admin.verification;

import org.jspecify.annotations.NullMarked;
