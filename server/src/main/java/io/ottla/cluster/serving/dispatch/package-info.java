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
 */
@NullMarked
package io.ottla.cluster.serving.dispatch;

import org.jspecify.annotations.NullMarked;
