/**
 * Divides the heap among the kinds of data that clients can make the server retain, and shares
 * transient resources among their owners. Any package may use this one; it depends on no other.
 * {@code docs/internals/bounds.md} lists each limit and the error returned when it is exceeded.
 *
 * <h2>Sharing among owners</h2>
 *
 * <p>Each owner is a {@code Claimant} with a percentage of 67, 25 or 100, which depends on its
 * permissions. End users share an account, and have one permit each. Webhooks are charged to their
 * owner with 67.
 *
 * <ul>
 *   <li>Of request and response memory, the connections of each protocol, streams, DNS lookups,
 *       webhook bodies, Fetch buffers and ShareFetch memory, an owner gets its percentage of what
 *       the others leave.
 *   <li>Of permits, it gets its percentage, and at least one. Its other requests wait behind its
 *       own. There are permits for each listing route and API, for filters, schemas and batches,
 *       for each webhook pool, and for reads from a leader on another node. Up to four readers may
 *       wait to decompress a large batch.
 * </ul>
 *
 * <p>A request that waits for memory evicts clients that have taken a second for 64 KiB, beginning
 * with the slowest of the largest owner. It spares owners that hold less than its own, and uploads
 * that pause while they hold less than 256 KiB.
 *
 * <p>Every connection begins without an owner:
 *
 * <ul>
 *   <li>A new Kafka connection that finds no place waits for the eviction of an unauthenticated
 *       one. If its remote address already has more than eight such connections, it is closed
 *       instead, so that the backlog keeps moving for others.
 *   <li>An HTTP connection belongs to the owner of its latest authenticated request. An end user's
 *       connection has no owner between requests.
 *   <li>A further HTTP/2 request is charged to its sender at once, and the stream of an anonymous
 *       one can be reset after a second.
 * </ul>
 *
 * <h2>What grows with age</h2>
 *
 * <p>The heap does not follow the amount of stored data. These accumulate even if clients create
 * nothing:
 *
 * <ul>
 *   <li>Offset and time indexes stay in their files. An active segment buffers 32 entries of each.
 *   <li>A closed segment, local or offloaded, and an abort index take 400 bytes each of the limit
 *       {@code segments}. A partition's first five are outside the pools.
 *   <li>A partition keeps its latest 32 leader epochs, at 28 bytes each, and 16 compaction passes.
 *       Its append times, for ages, are four of 16 bytes for each doubling of its age, which is 75
 *       after a week of continuous writes. They are part of its 4 KiB in the pool for metadata.
 *       With event ids, it takes about the heap of one more partition.
 *   <li>The leader has one entry per local segment for the uploaded files that the next snapshot
 *       may reuse. Obsolete segments are kept until the second checkpoint, or the end of a rebuild
 *       or upload that needs them.
 *   <li>Each replica caches its open journal segment, and a closed one until it is applied and
 *       replicated. A segment has 8 MiB, or a 64th of a smaller heap. The headers of unpurged
 *       entries take up to an eighth of the heap per cluster.
 *   <li>With several clusters, there is one claim per topic name in use, and the newest 1,000
 *       unused ones. Each new claim evicts older ones, unless a cluster is damaged.
 *   <li>A cluster remembers the latest 4,000 deleted topic names, to preserve their leader epochs.
 *       An older name is treated as new. It also remembers 4,000 names of rejected topics, of which
 *       an evicted one can be created automatically again.
 *   <li>The ids of expired producers take 1,000 ranges per protocol and data group.
 *   <li>Receipts of transactions, transactional ids, their fences and webhook attempts have
 *       replicated limits, at which the oldest are evicted.
 *   <li>Per partition, a queue keeps 8 earlier filters, 1,000 entries of job history, and 16 ranges
 *       each for the times of redrives and immediate retries. The backlogs of its keys take up to
 *       half of its share of {@code queue_state}. The delayed jobs of a scanned queue take ranges
 *       of offsets, and 8 bytes per job with order by key, of the limit {@code scheduled_events}.
 *   <li>{@code SegmentCache} has one entry per 16 KiB of heap, and a node keeps its latest 16
 *       incarnations.
 * </ul>
 */
@NullMarked
package io.ottla.platform.memory;

import org.jspecify.annotations.NullMarked;
