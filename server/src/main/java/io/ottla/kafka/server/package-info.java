/** The ports for Kafka's clients: connections, the table of APIs, and who may use them. */
@NullMarked
package io.ottla.kafka.server;

import org.jspecify.annotations.NullMarked;
