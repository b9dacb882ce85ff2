/**
 * The state of consumer groups and the records that it consists of. Immutable, except for {@link
 * io.ottla.groups.state.GroupTable}, which one thread changes.
 */
@NullMarked
package io.ottla.groups.state;

import org.jspecify.annotations.NullMarked;
