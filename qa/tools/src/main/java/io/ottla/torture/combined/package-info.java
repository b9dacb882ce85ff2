/**
 * The scenario that combines event ids, delays, queues, webhooks and transactions, with its clients
 * and checks. The main thread injects the faults, and each client runs on its own thread.
 *
 * <h2>Workload</h2>
 *
 * <p>There are about five jobs per second, of which a quarter are delayed. One in twelve is a
 * <em>poison event</em>, which workers and webhook endpoints fail on every delivery. HTTP and Kafka
 * clients publish, work and consume, with and without transactions, and repeat, abandon and delay
 * some of their requests.
 *
 * <p>Each round injects all three kinds of fault for a few seconds each. It then takes out one of
 * the three brokers, and keeps it out until the clients have made progress:
 *
 * <ol>
 *   <li>Each kind of publish succeeds again.
 *   <li>Every job committed so far reaches the queues, both groups and the healthy webhook.
 *   <li>The unordered queue and both groups each commit another transaction.
 * </ol>
 *
 * <p>Each step may take two minutes. The run prints the time that they took together. After the
 * last round, the subscribers must finish all jobs, and the topics, queues and replica files are
 * verified. The run ends at the first anomaly. A timeout in step 2 or 3 is a <em>stall</em>.
 *
 * <h2>Restores</h2>
 *
 * <p>The bucket is a directory, with up to five restore points per second. There is one round of
 * faults for every 50 restores.
 *
 * <ul>
 *   <li>One in forty follows the loss of all disks, and discards the last few seconds. The clients
 *       keep running with their leases, cursors and producer ids, and must all commit again. No new
 *       event may get the uid of a discarded one.
 *   <li>The others are drills on a new server, to random times before, between and after those
 *       losses.
 * </ul>
 *
 * <p>Closed segments are offloaded after five seconds, so snapshots are taken under load, and
 * restored clusters read from the bucket. On three nodes, {@code CutDelayAgent} delays each node's
 * part in a cut by up to 300 ms, and one more client publishes to each partition in turn. Together
 * they expose a missing barrier.
 */
@NullMarked
package io.ottla.torture.combined;

import org.jspecify.annotations.NullMarked;
