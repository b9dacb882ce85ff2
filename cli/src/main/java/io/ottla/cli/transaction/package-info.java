/**
 * The {@code ./ottla transaction} commands, which manage the transactions of Kafka producers. They
 * run on the main thread.
 */
@NullMarked
package io.ottla.cli.transaction;

import org.jspecify.annotations.NullMarked;
