/** What Kafka's own client asks of a server, for the training run of the build. */
@NullMarked
package io.ottla.kafka.warmup;

import org.jspecify.annotations.NullMarked;
