/**
 * Decisions of the coordinators of all protocols, with the groups as decided and the cluster as a
 * decision sees it. Has no clock and no threads.
 */
@NullMarked
package io.ottla.state.group.decision;

import org.jspecify.annotations.NullMarked;
