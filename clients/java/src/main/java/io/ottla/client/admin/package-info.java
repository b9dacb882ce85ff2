/**
 * Clusters, topics and groups as an administrator sees them: {@link
 * io.ottla.client.admin.OttlaAdmin}.
 */
@NullMarked
package io.ottla.client.admin;

import org.jspecify.annotations.NullMarked;
