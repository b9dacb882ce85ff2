/**
 * The state of consumer groups and the records from which it is built. All types are immutable
 * except {@link io.ottla.state.group.model.GroupTable}, which has a single writer thread.
 */
@NullMarked
package io.ottla.state.group.model;

import org.jspecify.annotations.NullMarked;
