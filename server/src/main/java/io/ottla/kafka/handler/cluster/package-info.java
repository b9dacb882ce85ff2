/** Tells clients which brokers, topics and coordinators there are. */
@NullMarked
package io.ottla.kafka.handler.cluster;

import org.jspecify.annotations.NullMarked;
