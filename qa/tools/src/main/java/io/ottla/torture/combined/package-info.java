/**
 * The scenario that combines event ids, delays, queues, webhooks and transactions, with its clients
 * and checks. The main thread injects the faults, and each client runs on its own thread.
 */
@NullMarked
package io.ottla.torture.combined;

import org.jspecify.annotations.NullMarked;
