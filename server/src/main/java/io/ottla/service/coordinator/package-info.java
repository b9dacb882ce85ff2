/**
 * The coordinators of consumer groups. They decide about the state of groups, append their
 * decisions, and end sessions. Consumers are also registered and found here. Called by the packages
 * that serve consumers, on the threads of the requests; one timer thread handles time-outs.
 */
@NullMarked
package io.ottla.service.coordinator;

import org.jspecify.annotations.NullMarked;
