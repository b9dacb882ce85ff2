/** The Kafka protocol server: listeners, connections, API dispatch and API-level authorization. */
@NullMarked
package io.ottla.kafka.server;

import org.jspecify.annotations.NullMarked;
