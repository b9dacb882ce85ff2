/**
 * The use cases of producers. They choose the partition of each event, check the producer's
 * sequence and tell each caller the outcome of its events. Called by {@code http} on its virtual
 * threads.
 */
@NullMarked
package io.ottla.service.produce;

import org.jspecify.annotations.NullMarked;
