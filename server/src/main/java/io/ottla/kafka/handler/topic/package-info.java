/**
 * Kafka's requests of administrators: creating, changing and deleting topics, their settings, and
 * what brokers store of them. The table of APIs uses this package.
 */
@NullMarked
package io.ottla.kafka.handler.topic;

import org.jspecify.annotations.NullMarked;
