/**
 * Producer services. They partition events, deduplicate retries, append the events and report the
 * result of each one. Called by {@code http} and {@code kafka} on request threads.
 *
 * <h2>Deduplication</h2>
 *
 * <p>An event that has an id is submitted by {@code IdDedupSender}, in a batch that carries an
 * {@code IdDedupToken}. Just before the leader submits a proposal, {@code IdCheck} looks its ids up
 * in the partition's {@code IdLog}, and returns the duplicates instead of appending their batch.
 * {@code DataGroupIds} records the new ids when the entry is applied (decision 137). At feature
 * level 1, {@code EventIdTracker} does both on the heap, in apply.
 *
 * <p>{@code PartitionProducers} compares a batch's {@code SequenceDedupToken} with the partition's
 * producer state (decision 12). From a mismatch, {@code ResultBuilder} reconstructs the original
 * response, and {@code TopicProduceStream} resumes an upload.
 *
 * <p>A batch from a Kafka client is validated by {@code BatchValidator} and stored as received,
 * using a dedicated command ({@code AppendBatches}). Its header contains the producer id, epoch and
 * sequence number. {@code KafkaProducerStates} accepts the batch only if it directly follows the
 * producer's previous batch, and detects duplicates of the last five batches.
 *
 * <h2>Whether a failed publish was appended</h2>
 *
 * <ol>
 *   <li>A replica of the Raft group completes the {@code Proposal} with whether its entry was
 *       committed.
 *   <li>The accumulator passes the outcome to each {@code PartitionAppend} in the proposal as a
 *       {@code CommandResult}.
 *   <li>{@code AppendSender} may retry the append. It tracks whether an earlier attempt had an
 *       unknown outcome.
 *   <li>{@code AppendErrors} converts the remaining failures into a {@code ServiceError} with
 *       {@code mayBeAppended} set.
 *   <li>{@code Problem} serializes the error. If a failure does not specify the field, {@code
 *       Dispatcher} supplies it.
 * </ol>
 */
@NullMarked
package io.ottla.service.produce;

import org.jspecify.annotations.NullMarked;
