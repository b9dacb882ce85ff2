/**
 * Which node has which broker, and where brokers should go. All of it is pure: no I/O, no clock, no
 * threads.
 */
@NullMarked
package io.ottla.cluster.placement;

import org.jspecify.annotations.NullMarked;
