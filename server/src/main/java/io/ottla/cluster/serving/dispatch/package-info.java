/**
 * Assigns due jobs to waiting queue workers. A worker waits in a {@link
 * io.ottla.cluster.serving.dispatch.WorkerPool}, and the {@link
 * io.ottla.cluster.serving.dispatch.JobDispatcher} of a data group's leader proposes its take.
 *
 * <pre>{@code
 * local leader    WorkerPool ─────────────────────────────────────────▶ JobDispatcher
 * remote leader   WorkerPool ─▶ WorkerLender ── RPC ─▶ BorrowedWorkers ─▶ JobDispatcher
 * }</pre>
 *
 * <p>Nothing here is replicated. The takes are ordinary commands, so the queue's state machine
 * still decides which worker gets a job. Used by the queue and webhook services. A dispatcher runs
 * on its accumulator's sender thread, and the calls between nodes on virtual threads.
 *
 * <p>Before each proposal, the leader's {@code JobDispatcher} counts the jobs that are due or about
 * to be appended, and adds the takes of that many workers. For a new job, this is called a
 * <em>hand-off</em>. The worker wakes once, with its lease. While others are idle, its acceptance
 * is deferred to the next proposal, so a job costs one proposal in all. That requires a replica on
 * the worker's node, which shows that no job is waiting for the lease to end.
 *
 * <p>For a remote leader, {@code WorkerLender} sends the takes of up to two workers per queue in
 * advance, and more on request. All queues share one long poll per data group, whose response has
 * the leases and their first batches. A lease that cannot reach its worker is withdrawn, which uses
 * no attempt.
 */
@NullMarked
package io.ottla.cluster.serving.dispatch;

import org.jspecify.annotations.NullMarked;
