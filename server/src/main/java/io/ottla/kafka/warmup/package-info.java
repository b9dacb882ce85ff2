/** A Kafka client workload that exercises the server during the build's training run. */
@NullMarked
package io.ottla.kafka.warmup;

import org.jspecify.annotations.NullMarked;
