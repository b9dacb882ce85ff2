/**
 * The Java client for the HTTP API, intended for networks that allow only HTTP. Where the Kafka
 * ports are reachable, the Apache Kafka client also works and has more features. Failed requests
 * throw {@link io.ottla.client.OttlaException}.
 */
@NullMarked
package io.ottla.client;

import org.jspecify.annotations.NullMarked;
