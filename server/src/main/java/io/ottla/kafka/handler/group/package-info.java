/**
 * Handlers for the Kafka consumer group APIs: membership, offset commits and group administration.
 * There is one handler class per API.
 */
@NullMarked
package io.ottla.kafka.handler.group;

import org.jspecify.annotations.NullMarked;
