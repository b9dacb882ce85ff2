/**
 * Producer services. They partition events, deduplicate retries, append the events and report the
 * result of each one. Called by {@code http} and {@code kafka} on request threads.
 */
@NullMarked
package io.ottla.service.produce;

import org.jspecify.annotations.NullMarked;
