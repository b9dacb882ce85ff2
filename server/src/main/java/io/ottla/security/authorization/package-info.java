/**
 * Authorization: which actions a principal may perform on which clusters, topics and consumer
 * groups.
 */
@NullMarked
package io.ottla.security.authorization;

import org.jspecify.annotations.NullMarked;
