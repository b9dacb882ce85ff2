/**
 * Raft groups on Apache Ratis. {@link io.ottla.replication.RaftBroker} runs the replicas of one
 * broker. No other layer imports Ratis: {@code state} implements the state machine interface of
 * {@code replication.api}, and {@code cluster} starts and stops the brokers.
 */
@NullMarked
package io.ottla.replication;

import org.jspecify.annotations.NullMarked;
