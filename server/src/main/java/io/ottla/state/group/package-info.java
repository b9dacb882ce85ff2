/**
 * Consumer groups. A {@code HttpGroupCoordinator} turns requests into records and replies. A {@code
 * GroupTable} turns records into state. This package uses no clock, no disk and no threads of its
 * own. The {@code broker} package calls it.
 */
@NullMarked
package io.ottla.state.group;

import org.jspecify.annotations.NullMarked;
