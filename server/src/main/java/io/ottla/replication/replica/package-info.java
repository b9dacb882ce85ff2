/**
 * One replica of a group. It applies entries in their order, answers their submitters, and reports
 * stalled parts. Called by the engine's threads.
 */
@NullMarked
package io.ottla.replication.replica;

import org.jspecify.annotations.NullMarked;
