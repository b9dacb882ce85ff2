/** The addresses, port assignment and state of the brokers' Kafka listeners. */
@NullMarked
package io.ottla.cluster.serving.listener;

import org.jspecify.annotations.NullMarked;
