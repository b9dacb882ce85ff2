/** The ports on which the brokers of clusters listen for Kafka's clients. */
@NullMarked
package io.ottla.cluster.listener;

import org.jspecify.annotations.NullMarked;
