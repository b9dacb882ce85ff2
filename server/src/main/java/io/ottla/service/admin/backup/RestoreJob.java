package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.QueueConstraints;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.backup.restore.ReplayedCluster;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.runtime.LeaderEpochFence;
import io.ottla.cluster.runtime.TopicClaimer;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.append.AccumulatorLimits;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.transaction.TransactionCoordinators;
import io.ottla.state.datagroup.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.datagroup.DataCommand.AppendAt;
import io.ottla.state.datagroup.DataCommand.RestorePartition;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.ScheduleTable;
import io.ottla.state.transaction.EventLoss;
import io.ottla.state.transaction.TransactionCommand.RecordLosses;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Delay;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes a {@link RestorePlan}, by writing the contents of a backup to partitions that are hidden
 * from clients. Not thread-safe.
 *
 * <p>Invariant: the topics are registered in the metadata before any data group creates their
 * partitions, and stay hidden until {@link #publish}. Partitions are dropped only after the
 * metadata group has abandoned the restore, after which {@code publish} is rejected. The topics
 * therefore appear completely or not at all, regardless of leader changes. Once a topic is visible,
 * no transaction is acknowledged whose events it lacks.
 */
final class RestoreJob {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreJob.class);
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration PUBLISH_TIMEOUT = Duration.ofMinutes(5);

  /** Bounds the commands in one Raft entry, to keep its results small. */
  private static final int MAX_COMMANDS_PER_ENTRY = 2000;

  private static final int READ_BYTES = 1 << 20;

  private final Cluster cluster;
  private final ReplayedCluster backup;
  private final RestorePlan plan;
  private final RestoreProgress progress;
  private final RestoreWriter writer;
  private final Set<TopicPartition> createdPartitions = new HashSet<>();

  /** The number of restored events that are not due yet. */
  private long pendingEvents;

  private long copiedBytes;
  private long totalBytes;

  RestoreJob(RestorePlan plan, RestoreProgress progress) {
    this.cluster = plan.cluster().orElseThrow();
    this.backup = plan.backup();
    this.plan = plan;
    this.progress = progress;
    this.writer = new RestoreWriter(cluster);
  }

  /**
   * Copies the topics, and makes them visible.
   *
   * <p>After a failure, the reconciler abandons the restore.
   */
  RestorePlan.Outcome run(
      GroupCoordinators coordinators, LeaderEpochFence fence, TopicClaimer claimer)
      throws IOException {
    List<Topic> topics = claimNames(claimer);
    totalBytes = plan.topics().stream().mapToLong(copy -> backup.sizeBytes(copy.source())).sum();
    var schemas =
        new SchemaRestorer(
            cluster, backup.view().schemas(), plan.topics(), plan.request().includesAllTopics());
    cluster.setRestoreRunning(true);
    try {
      cluster.submit(new MetadataCommand.BeginRestore(topics), SUBMIT_TIMEOUT);
      LOG.info("restore started: cluster={} topics={}", cluster.name(), topics.size());
      for (TopicCopy copy : plan.topics()) {
        for (int partition = 0; partition < copy.ranges().size(); partition++) {
          copyPartition(copy, partition, schemas);
        }
      }
      schemas.restore();
      RestorePlan.Outcome outcome = plan.outcome(pendingEvents);
      for (QueueRestorer queues : outcome.queues()) {
        queues.restore(writer);
      }
      var offsets = new OffsetRestorer(cluster, coordinators, plan.topics());
      for (Group group : plan.groups()) {
        offsets.commitAsync(group, backup);
      }
      for (Topic topic : topics) {
        writer.requireInProgress(topic.id());
      }
      offsets.finish();
      announceLosses();
      fence.raise(cluster, groupsOfReusedNames(topics));
      if (!topics.isEmpty()) {
        publish(
            new MetadataCommand.FinishRestore(
                topics.stream().map(Topic::id).toList(), queueOffsets(), outcome.undos()));
      }
      logCompletion(outcome);
      return outcome;
    } finally {
      cluster.setRestoreRunning(false);
    }
  }

  /** Claims the names of the topics to create, and returns those topics with their precedence. */
  private List<Topic> claimNames(TopicClaimer claimer) {
    claimer.claim(
        cluster.identity(),
        plan.topicNames().stream().collect(Collectors.toMap(name -> name, _ -> Precedence.FIRST)));
    return plan.topics().stream()
        .map(copy -> copy.target().with(claimer.precedenceOf(cluster, copy.target().name())))
        .toList();
  }

  /**
   * Tells the transaction coordinators what the restore does not bring back. They keep their state,
   * while event ids and sequences are restored or discarded with their partitions.
   */
  private void announceLosses() {
    Set<UUID> deletedIds =
        plan.topics().stream()
            .filter(copy -> copy.isSourceDeleted(cluster))
            .map(copy -> copy.source().id())
            .collect(Collectors.toSet());
    TransactionCoordinators.abortWritersOf(cluster, deletedIds);
    for (DataGroup group : cluster.dataGroups()) {
      List<EventLoss> losses =
          plan.topics().stream()
              .flatMap(copy -> copy.lossesOf(cluster, group.number(), backup).stream())
              .toList();
      if (!losses.isEmpty()) {
        TransactionCoordinators.submit(cluster, group, new RecordLosses(plan.topicNames(), losses));
      }
    }
  }

  /** Returns the data groups of the topics that take the name of a deleted one. */
  private List<Integer> groupsOfReusedNames(List<Topic> topics) {
    return topics.stream()
        .filter(topic -> cluster.view().deletedTopic(topic.name()).isPresent())
        .flatMap(topic -> topic.groupOfPartition().stream())
        .distinct()
        .toList();
  }

  private void copyPartition(TopicCopy copy, int partition, SchemaRestorer schemas)
      throws IOException {
    Topic topic = copy.target();
    LogBounds.Bounds range = copy.ranges().get(partition);
    long offset = range.startOffset();
    while (offset < range.endOffset()) {
      ByteBuffer batches = backup.readCommitted(copy.source(), partition, offset, READ_BYTES);
      for (RecordBatch batch : RecordBatches.iterate(batches)) {
        requireCodec(topic, batch);
        schemas.collectIds(batch);
        offset = batch.nextOffset();
      }
      copiedBytes += batches.remaining();
      append(copy, partition, batches, range.startOffset());
      progress.report("copying events", Math.min(copiedBytes, totalBytes), totalBytes);
    }
    createPartitionIfAbsent(topic, partition, range.startOffset());
    var source = new PartitionId(copy.source().id(), partition);
    new IdRestorer(
            backup.eventIds(copy.source(), partition),
            source,
            writer,
            topic,
            range.endOffset(),
            cluster.clock().millis())
        .restore(cluster.featureLevel());
  }

  private static void requireCodec(Topic topic, RecordBatch batch) {
    if (!batch.compression().isAvailable()) {
      throw new ServiceException(
          ErrorCode.COMPRESSION_UNAVAILABLE,
          "topic %s has events compressed with %s, which this server cannot load"
              .formatted(topic.name(), batch.compression().configName()));
    }
  }

  /**
   * Appends batches at their original offsets. The first may begin below the start offset. They get
   * exactly the due times of the backup's index, because the states of queues refer to it.
   */
  private void append(TopicCopy copy, int partition, ByteBuffer batches, long startOffset)
      throws IOException {
    Topic topic = copy.target();
    ScheduleTable schedules = backup.queues(copy.source(), partition).schedules();
    int group = topic.groupOfPartition().get(partition);
    boolean isNewPartition =
        createPartitionIfAbsent(topic, partition, batches.getLong(batches.position()));
    List<AppendAt> appends = new ArrayList<>();
    int entryBytes = 0;
    for (RecordBatch batch : RecordBatches.iterate(batches)) {
      var append =
          new AppendAt(
              topic.id(),
              partition,
              batch.baseOffset(),
              batch.bytes(),
              schedules.delaysOf(
                  copy.source().id(), partition, batch.baseOffset(), batch.nextOffset()));
      for (Delay delay : pendingDelays(topic, batch)) {
        pendingEvents += delay.end() - delay.first();
      }
      int appendBytes = DataEntryCodec.sizeBytes(append);
      if (appends.size() == MAX_COMMANDS_PER_ENTRY
          || (!appends.isEmpty()
              && entryBytes + appendBytes > AccumulatorLimits.MAX_APPEND_BYTES)) {
        writer.apply(group, appends);
        appends = new ArrayList<>();
        entryBytes = 0;
      }
      appends.add(append);
      entryBytes += appendBytes;
    }
    writer.apply(group, appends);
    if (isNewPartition && startOffset > batches.getLong(batches.position())) {
      writer.apply(group, List.of(new AdvanceLogStartOffset(topic.id(), partition, startOffset)));
    }
  }

  /**
   * Returns the records that were not due when the restore began, which is the topic's creation
   * time.
   */
  private List<Delay> pendingDelays(Topic topic, RecordBatch batch) {
    try {
      return Delay.pendingIn(batch, topic.createdAtMs());
    } catch (CorruptBatchException e) {
      throw new ServiceException(
          ErrorCode.DAMAGED_BACKUP,
          "the batch at offset %d of topic %s is corrupt: %s"
              .formatted(batch.baseOffset(), topic.name(), e.getMessage()));
    }
  }

  /**
   * Creates a partition unless this restore has already done so. Returns true if it was created.
   */
  private boolean createPartitionIfAbsent(Topic topic, int partition, long firstOffset)
      throws IOException {
    if (!createdPartitions.add(new TopicPartition(topic.id(), partition))) {
      return false;
    }
    // Disable retention and compaction until the partition is fully restored.
    PartitionConfig config = ServingCluster.partitionConfig(topic, cluster.featureLevel());
    PartitionConfig configWithoutCleanup =
        new PartitionConfig(
            config.segmentBytes(),
            config.segmentMs(),
            -1,
            -1,
            false,
            true,
            config.usesLogAppendTime(),
            config.minIdWindowMs());
    writer.apply(
        topic.groupOfPartition().get(partition),
        List.of(
            new RestorePartition(
                topic.id(), topic.name(), partition, configWithoutCleanup, firstOffset)));
    return true;
  }

  /** Returns the offsets at which queues without restored progress continue, by topic name. */
  private Map<String, List<Long>> queueOffsets() {
    Map<String, List<Long>> queueOffsets = new HashMap<>();
    if (!plan.request().replaysQueues()) {
      for (TopicCopy copy : plan.topics()) {
        queueOffsets.put(
            copy.target().name(), copy.ranges().stream().map(LogBounds.Bounds::endOffset).toList());
      }
    }
    return queueOffsets;
  }

  private void logCompletion(RestorePlan.Outcome outcome) {
    LOG.info(
        "restore completed: cluster={} topics={} groups={} restoredQueues={} otherQueues={}"
            + " replay={} lostEvents={} lostJobs={}",
        cluster.name(),
        plan.topics().size(),
        plan.groupCount(),
        outcome.restoredQueues().size(),
        outcome.otherQueues().size(),
        plan.request().replaysQueues(),
        describe(outcome.loss().events()),
        describe(outcome.loss().jobs()));
    if (outcome.scheduledEvents() > 0) {
      LOG.warn(
          "in queues whose progress was not restored, jobs are due at their original times, even if"
              + " they were cancelled or rescheduled: cluster={} events={}",
          cluster.name(),
          outcome.scheduledEvents());
    }
  }

  private static String describe(OptionalLong count) {
    return count.isPresent() ? Long.toString(count.getAsLong()) : "unknown";
  }

  private void publish(MetadataCommand.FinishRestore command) {
    cluster.checkLimits(command); // Queues may gain partitions.
    MetadataResult result = finish(command);
    if (result instanceof MetadataResult.CompactionConflict conflict) {
      throw QueueConstraints.toError(conflict).exception();
    }
    if (result instanceof MetadataResult.RestoreAbandoned) {
      throw RestoreWriter.abandonedError();
    }
    if (result instanceof MetadataResult.TopicExists(Topic topic)) {
      throw new ServiceException(
          ErrorCode.TOPIC_EXISTS,
          "topic %s was created while the restore was running".formatted(topic.name()));
    }
  }

  /**
   * Submits the command that finishes the restore, with retries. If leadership has moved to another
   * node, the outcome is read from the metadata view.
   */
  private MetadataResult finish(MetadataCommand.FinishRestore command) {
    List<UUID> topicIds = command.topicIds();
    long startNanos = System.nanoTime();
    while (true) {
      try {
        return cluster.submit(command, SUBMIT_TIMEOUT);
      } catch (ServiceException e) {
        ClusterView view = cluster.view();
        if (view.restoringTopic(topicIds.getFirst()).isEmpty()) {
          return topicIds.stream().anyMatch(id -> view.topic(id).isPresent())
              ? new MetadataResult.TopicsRestored()
              : new MetadataResult.RestoreAbandoned();
        }
        if (Thread.currentThread().isInterrupted()
            || System.nanoTime() - startNanos > PUBLISH_TIMEOUT.toNanos()) {
          throw e;
        }
      }
    }
  }
}
