/**
 * Types common to the group coordinators of all protocols: decisions (records to append, plus a
 * result), the overlay of pending decisions on the applied state, and the views of topics and logs
 * that decisions are based on. Reads no clock and starts no threads.
 */
@NullMarked
package io.ottla.state.group.decision;

import org.jspecify.annotations.NullMarked;
