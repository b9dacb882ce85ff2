/**
 * Services that create, describe and delete consumers and groups, and handle consumer heartbeats.
 * Called by {@code http} on its virtual threads.
 */
@NullMarked
package io.ottla.service.consumer;

import org.jspecify.annotations.NullMarked;
