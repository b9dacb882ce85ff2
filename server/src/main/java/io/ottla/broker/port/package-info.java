/** The ports on which the brokers of clusters listen for Kafka's clients. */
@NullMarked
package io.ottla.broker.port;

import org.jspecify.annotations.NullMarked;
