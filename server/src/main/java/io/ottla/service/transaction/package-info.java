/**
 * Transaction coordination on data group leaders: commits and aborts HTTP and Kafka transactions,
 * delivers their outbox entries to the participant groups, and aborts transactions that time out.
 */
@NullMarked
package io.ottla.service.transaction;

import org.jspecify.annotations.NullMarked;
