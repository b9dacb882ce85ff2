/**
 * The parts of a cluster that serve requests: the batching of appends, the assignment of jobs to
 * waiting workers, and the addresses of the Kafka listeners. Any service may use them, from any
 * thread. They import no other part of {@code cluster}.
 */
@NullMarked
package io.ottla.cluster.serving;

import org.jspecify.annotations.NullMarked;
