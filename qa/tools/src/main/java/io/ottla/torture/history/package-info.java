/**
 * The record of what clients were told and what they read, and the check that both agree. The
 * clients of a run call it, each from a thread of its own. Only {@code ReplicaFiles} does I/O; the
 * attacker calls it at the end.
 */
@NullMarked
package io.ottla.torture.history;

import org.jspecify.annotations.NullMarked;
