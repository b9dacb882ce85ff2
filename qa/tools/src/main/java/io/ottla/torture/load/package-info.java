/**
 * The client workload that runs during fault injection, and the reader that verifies all data at
 * the end. Each client has its own virtual thread and one request in flight.
 *
 * <p>The standard workload has eight producers, two readers and six consumers. Each is a sequential
 * client with one request in flight.
 *
 * <ul>
 *   <li>Producers send single events, batches and NDJSON uploads. They also send batches with a
 *       sequence number, which they retry until they receive a response.
 *   <li>Readers read ranges of partitions and follow streams.
 *   <li>Consumers poll with a cursor, commit, become unresponsive and leave their group.
 * </ul>
 */
@NullMarked
package io.ottla.torture.load;

import org.jspecify.annotations.NullMarked;
