/**
 * Handlers for the Kafka admin APIs that create, alter and delete topics, manage configs and
 * describe log directories. Called through the server's API table.
 */
@NullMarked
package io.ottla.kafka.handler.topic;

import org.jspecify.annotations.NullMarked;
