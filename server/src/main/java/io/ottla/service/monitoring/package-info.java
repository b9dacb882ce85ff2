/**
 * Statistics for monitoring. They are computed on demand from existing in-memory state, and never
 * wait for a lock that may be held during a request, a state machine apply or disk I/O.
 *
 * <h2>Limits</h2>
 *
 * <ul>
 *   <li>Two lists of problems and two of disks are computed at a time. They cover 100 problems,
 *       1,000 of each sort from one node, the erasures of 100 topics per cluster, and 20 topics per
 *       data directory. {@code total} counts the rest, and {@code not_checked} reports a node or
 *       cluster that had more.
 *   <li>The histogram of a topic's events has 1,000 buckets, from about 4,000 index lookups. With
 *       too many partitions for that, the counts are less precise.
 *   <li>The one-hour history of traffic and lag has 2 MiB, and is lost on restart. The oldest
 *       intervals retain only cluster totals. With 1,000 busy topics, about twenty minutes of
 *       detail remain.
 * </ul>
 */
@NullMarked
package io.ottla.service.monitoring;

import org.jspecify.annotations.NullMarked;
