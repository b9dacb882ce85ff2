/**
 * The identity files that record which deployment, cluster and broker a directory belongs to, and
 * the handling of directories that do not match them.
 *
 * <p>This code runs on the thread that opens a cluster or starts a broker, never on the request
 * path.
 *
 * <h2>The identity of a broker directory</h2>
 *
 * <p>Two values identify a broker directory. The <em>incarnation</em> is random, and changes when
 * the broker is recreated. The <em>generation</em> counts the broker's startups. Before the broker
 * hosts any replica, both are written durably, first to {@code cluster.json} and then to the
 * broker's {@code broker.json}.
 *
 * <p>A directory is compared with {@code cluster.json}:
 *
 * <ul>
 *   <li>With the same incarnation and generation, it is current. This includes a broker that was
 *       down, since only its own startups count.
 *   <li>With a generation that is lower by one while {@code cluster.json} has {@code starting}, it
 *       is current after a crash between the two writes. Any other lower generation is a stale
 *       copy.
 *   <li>With a higher generation, it is current, and {@code cluster.json} is stale.
 *   <li>With another incarnation, it is from before the broker was recreated. With another cluster
 *       or broker, it is misplaced.
 * </ul>
 *
 * <p>{@code cluster.json} records each broker's data directory. An intact broker directory is also
 * found in any other configured data directory. Startup is rejected if the configuration would omit
 * a broker. A deployment with one data directory can be moved as a unit.
 *
 * <p>Directories without an identity are adopted only if no broker of the cluster has one, which
 * includes the single-broker case. Their journals must belong to the cluster's groups. Two swapped
 * directories are harmless, because each still votes once per term.
 */
@NullMarked
package io.ottla.cluster.directory.identity;

import org.jspecify.annotations.NullMarked;
