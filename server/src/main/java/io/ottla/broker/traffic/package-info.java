/**
 * Counts of the events that clients publish and read, by topic. The use cases count, and the room
 * {@code observe} reads the counts.
 */
@NullMarked
package io.ottla.broker.traffic;

import org.jspecify.annotations.NullMarked;
