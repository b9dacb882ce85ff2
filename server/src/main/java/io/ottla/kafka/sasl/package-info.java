/** SASL: Kafka's clients show who they are by a token, or by a proof that they know it. */
@NullMarked
package io.ottla.kafka.sasl;

import org.jspecify.annotations.NullMarked;
