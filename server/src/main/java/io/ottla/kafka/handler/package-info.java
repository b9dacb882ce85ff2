/**
 * The handlers of the Kafka APIs, with one subpackage per API family. The package {@code
 * kafka.server} calls them on the connection's threads.
 */
@NullMarked
package io.ottla.kafka.handler;

import org.jspecify.annotations.NullMarked;
