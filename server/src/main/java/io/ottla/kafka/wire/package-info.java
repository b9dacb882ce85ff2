/** The Kafka wire format: framing, request headers, response serialization and record payloads. */
@NullMarked
package io.ottla.kafka.wire;

import org.jspecify.annotations.NullMarked;
