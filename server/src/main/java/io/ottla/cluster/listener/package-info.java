/** The addresses, port assignment and state of the brokers' Kafka listeners. */
@NullMarked
package io.ottla.cluster.listener;

import org.jspecify.annotations.NullMarked;
