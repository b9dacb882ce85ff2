/**
 * The runtime of the consumer group coordinators. It runs operations on the group state, replicates
 * the resulting records and expires sessions. This package also registers and looks up consumers.
 * Called by the consumer services on request threads; one timer thread drives timeouts.
 */
@NullMarked
package io.ottla.service.coordinator;

import org.jspecify.annotations.NullMarked;
