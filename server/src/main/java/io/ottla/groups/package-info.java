/**
 * Consumer groups. A {@code GroupCoordinator} turns requests into records and replies. A {@code
 * GroupTable} turns records into state. This package uses no clock, no disk and no threads of its
 * own. The {@code broker} package calls it.
 */
@NullMarked
package io.ottla.groups;

import org.jspecify.annotations.NullMarked;
