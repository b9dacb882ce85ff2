/**
 * Replicated groups on Apache Ratis. {@link io.ottla.replication.RaftBroker} runs one broker's
 * replicas; the packages below hold its parts. No other layer imports Ratis. Called by {@code
 * broker} and {@code metadata}.
 */
@NullMarked
package io.ottla.replication;

import org.jspecify.annotations.NullMarked;
