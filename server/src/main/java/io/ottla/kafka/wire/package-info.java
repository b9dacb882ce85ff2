/** Kafka's protocol as bytes: frames, heads of requests, answers, and the records in them. */
@NullMarked
package io.ottla.kafka.wire;

import org.jspecify.annotations.NullMarked;
