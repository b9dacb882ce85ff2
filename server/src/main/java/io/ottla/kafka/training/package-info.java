/** What Kafka's own client asks of a server, for the training run of the build. */
@NullMarked
package io.ottla.kafka.training;

import org.jspecify.annotations.NullMarked;
