/**
 * Online backup of a cluster, and restore of topics from a backup. Backups are read and written on
 * the request's thread.
 *
 * <p>{@code RestorePlan} decides what is restored, and a dry run only reports it. {@code
 * RestoreJob} executes it: it copies events, event ids and committed offsets to hidden topics,
 * which one metadata entry makes visible. Before that entry, {@code SchemaRestorer} adds their
 * schemas. It finds the ids in the events, because a serializer may use any subject. Schemas that a
 * failed restore has added remain. {@code QueueRestorer} copies the progress of queues in its
 * checkpoint format. New events reuse the offsets of lost ones, so {@code LeaderEpochFence} raises
 * the leader epoch before the topic is visible, and coordinators remove the Kafka members that own
 * partitions of the deleted topic.
 */
@NullMarked
package io.ottla.service.admin.backup;

import org.jspecify.annotations.NullMarked;
