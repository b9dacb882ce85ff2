/**
 * The state of consumer groups and the records that it consists of. Immutable, except for {@link
 * io.ottla.state.group.model.GroupTable}, which one thread changes.
 */
@NullMarked
package io.ottla.state.group.model;

import org.jspecify.annotations.NullMarked;
