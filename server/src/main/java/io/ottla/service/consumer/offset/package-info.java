/**
 * Services that commit, describe and reset offsets, and seek consumers. Called by {@code http} on
 * virtual request threads.
 */
@NullMarked
package io.ottla.service.consumer.offset;

import org.jspecify.annotations.NullMarked;
