/**
 * Decisions of the coordinators of all protocols, with the groups as decided and the cluster as a
 * decision sees it. Has no clock and no threads.
 */
@NullMarked
package io.ottla.groups.decision;

import org.jspecify.annotations.NullMarked;
