/**
 * The handlers of the Kafka APIs, grouped by subject. {@code kafka.server} calls them on the
 * threads of the connection.
 */
@NullMarked
package io.ottla.kafka.handler;

import org.jspecify.annotations.NullMarked;
