package io.ottla.service.admin.backup;

import io.ottla.cluster.api.QueueConstraints;
import io.ottla.cluster.append.AccumulatorLimits;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterPhase;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.partition.DataCommand.AppendAt;
import io.ottla.state.partition.DataCommand.RestoreIds;
import io.ottla.state.partition.DataCommand.RestorePartition;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.producer.CorruptEntryException;
import io.ottla.state.producer.IdWindow;
import io.ottla.storage.archive.BackupHeader;
import io.ottla.storage.archive.BackupHeader.BackedUpRange;
import io.ottla.storage.archive.BackupManifest;
import io.ottla.storage.archive.BackupVisitor;
import io.ottla.storage.archive.GroupCommits;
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
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A restore in progress, which writes the contents of a backup to partitions that are hidden from
 * clients. Not thread-safe.
 *
 * <p>Invariant: the topics are registered in the metadata before any data group creates their
 * partitions, and stay hidden until {@link #publish}. Partitions are dropped only after the
 * metadata group has abandoned the restore, after which {@code publish} is rejected. The topics
 * therefore appear completely or not at all, regardless of leader changes.
 */
final class RestoreJob implements BackupVisitor, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreJob.class);
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration PUBLISH_TIMEOUT = Duration.ofMinutes(5);

  /** Bounds the commands in one Raft entry, to keep its results small. */
  private static final int MAX_COMMANDS_PER_ENTRY = 2000;

  /**
   * How many consumer and producer ids to skip past those in the backup. The original cluster may
   * have assigned them after the backup was taken.
   */
  private static final int ID_GAP = 1_000_000;

  private final Deployment deployment;
  private final GroupCoordinators coordinators;
  private final RestoreBackup.RestoreRequest request;

  /** The state of the restore; null until the backup header has been read. */
  private @Nullable RestoreTarget target;

  /** The number of events that are not due yet, by topic id. */
  private final Map<UUID, Long> scheduledCounts = new HashMap<>();

  private record RestoreTarget(
      Cluster cluster,
      BackupHeader header,
      RestorePlan plan,
      RestoreWriter writer,
      OffsetRestorer offsetRestorer,
      Set<TopicPartition> createdPartitions) {}

  RestoreJob(
      Deployment deployment, GroupCoordinators coordinators, RestoreBackup.RestoreRequest request) {
    this.deployment = deployment;
    this.coordinators = coordinators;
    this.request = request;
  }

  @Override
  public void onHeader(BackupHeader header) throws IOException {
    Cluster cluster = findOrCreateCluster(header.cluster());
    skipIds(cluster, header.cluster());
    RestorePlan plan = RestorePlan.of(cluster, header, request);
    OffsetRestorer offsetRestorer = new OffsetRestorer(cluster, coordinators);
    for (int i = 0; i < plan.topics().size(); i++) {
      BackupHeader.BackedUpTopic source = header.topics().get(i);
      plan.topics().get(i).ifPresent(topic -> registerPartitions(offsetRestorer, source, topic));
    }
    target =
        new RestoreTarget(
            cluster, header, plan, new RestoreWriter(cluster), offsetRestorer, new HashSet<>());
    cluster.setRestoreRunning(true);
    var _ =
        valueOrThrow(
            cluster.submit(
                new MetadataCommand.BeginRestore(plan.restoredTopics()), SUBMIT_TIMEOUT));
    LOG.info("restore started: cluster={} topics={}", cluster.name(), plan.restoredTopics().size());
  }

  private static void registerPartitions(
      OffsetRestorer offsetRestorer, BackupHeader.BackedUpTopic source, Topic topic) {
    for (int partition = 0; partition < topic.partitions(); partition++) {
      BackedUpRange range = source.partitions().get(partition);
      offsetRestorer.addPartition(
          source.name(),
          topic.name(),
          new TopicPartition(topic.id(), partition),
          new LogBounds.Bounds(range.startOffset(), range.endOffset()));
    }
  }

  /** Returns the target cluster, creating it if it does not exist or is only provisional. */
  private Cluster findOrCreateCluster(BackupHeader.BackedUpCluster source)
      throws RestoreRejectedException {
    String name = request.cluster().orElse(source.name());
    switch (deployment.resolveCluster(Optional.of(name))) {
      case ServiceResult.Ok<Cluster>(Cluster cluster) -> {
        if (!cluster.awaitCurrentView()) {
          throw new RestoreRejectedException(cluster.staleViewError());
        }
        if (cluster.view().phase() == ClusterPhase.PERMANENT) {
          return cluster;
        }
      }
      case ServiceResult.Rejected<Cluster>(ServiceError error) -> {
        if (error.code() != ErrorCode.CLUSTER_NOT_FOUND) {
          throw new RestoreRejectedException(error);
        }
      }
    }
    return valueOrThrow(
        new Clusters(deployment)
            .create(
                new Clusters.NewCluster(
                    name,
                    OptionalInt.of(deployment.fitBrokerCount(source.brokers())),
                    Optional.empty(),
                    OptionalInt.of(source.partitions()),
                    OptionalDouble.of(source.retentionHours()),
                    OptionalInt.empty()),
                OptionalInt.of(source.number())));
  }

  /**
   * Skips the ids that the original cluster may have assigned. This applies to any cluster without
   * user topics, because it may have been created by an earlier restore that failed before this
   * step.
   */
  private static void skipIds(Cluster cluster, BackupHeader.BackedUpCluster source)
      throws RestoreRejectedException {
    if (cluster.view().topics().stream().allMatch(Topic::internal)) {
      var command =
          new MetadataCommand.SkipIds(
              withIdGap(source.consumersRegistered()), withIdGap(source.producersRegistered()));
      var _ = valueOrThrow(cluster.submit(command, SUBMIT_TIMEOUT));
    }
  }

  private static int withIdGap(long registered) {
    return Math.clamp(registered, 0, Integer.MAX_VALUE - ID_GAP) + ID_GAP;
  }

  private static <T> T valueOrThrow(ServiceResult<T> result) throws RestoreRejectedException {
    return switch (result) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T>(ServiceError error) ->
          throw new RestoreRejectedException(error);
    };
  }

  private RestoreTarget target() {
    RestoreTarget current = target;
    if (current == null) {
      throw new IllegalStateException("the backup header has not been read yet");
    }
    return current;
  }

  @Override
  public void onBatches(int topicIndex, int partition, ByteBuffer batches) throws IOException {
    Optional<Topic> restored = target().plan().topics().get(topicIndex);
    if (restored.isEmpty()) {
      return;
    }
    Topic topic = restored.get();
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
              pendingDelays(topic, batch));
      for (Delay delay : append.delays()) {
        scheduledCounts.merge(topic.id(), (long) delay.end() - delay.first(), Long::sum);
      }
      int appendBytes = DataEntryCodec.sizeBytes(append);
      if (appends.size() == MAX_COMMANDS_PER_ENTRY
          || (!appends.isEmpty()
              && entryBytes + appendBytes > AccumulatorLimits.MAX_APPEND_BYTES)) {
        target().writer().apply(group, appends);
        appends = new ArrayList<>();
        entryBytes = 0;
      }
      appends.add(append);
      entryBytes += appendBytes;
    }
    target().writer().apply(group, appends);
    long startOffset =
        target().header().topics().get(topicIndex).partitions().get(partition).startOffset();
    if (isNewPartition && startOffset > batches.getLong(batches.position())) {
      target()
          .writer()
          .apply(group, List.of(new AdvanceLogStartOffset(topic.id(), partition, startOffset)));
    }
  }

  /**
   * Returns the records that were not due when the restore began, which is the topic's creation
   * time.
   */
  private List<Delay> pendingDelays(Topic topic, RecordBatch batch)
      throws RestoreRejectedException {
    if (!batch.compression().isAvailable()) {
      throw new RestoreRejectedException(
          ServiceError.of(
              ErrorCode.COMPRESSION_UNAVAILABLE,
              "topic %s has events compressed with %s, which this server cannot load"
                  .formatted(topic.name(), batch.compression().configName())));
    }
    try {
      return Delay.pendingIn(batch, topic.createdAtMs());
    } catch (CorruptBatchException e) {
      throw new RestoreRejectedException(
          ServiceError.of(
              ErrorCode.DAMAGED_BACKUP,
              "the batch at offset %d of topic %s is corrupt: %s"
                  .formatted(batch.baseOffset(), topic.name(), e.getMessage())));
    }
  }

  @Override
  public void onIds(int topicIndex, int partition, ByteBuffer bytes) throws IOException {
    Topic topic = target().plan().topics().get(topicIndex).orElse(null);
    if (topic == null) {
      return;
    }
    IdWindow.Snapshot ids;
    try {
      ids = IdWindow.Snapshot.readFrom(bytes);
    } catch (CorruptEntryException e) {
      throw new RestoreRejectedException(
          ServiceError.of(ErrorCode.DAMAGED_BACKUP, "the backup is corrupt: " + e.getMessage()));
    }
    BackedUpRange range = target().header().topics().get(topicIndex).partitions().get(partition);
    // may have ids but no events
    createPartitionIfAbsent(topic, partition, range.startOffset());
    for (IdWindow.Snapshot chunk : ids.chunksBelow(range.endOffset())) {
      var command = new RestoreIds(topic.id(), partition, chunk);
      target().writer().apply(topic.groupOfPartition().get(partition), List.of(command));
    }
  }

  /**
   * Creates a partition unless this restore has already done so. Returns true if it was created.
   */
  private boolean createPartitionIfAbsent(Topic topic, int partition, long firstOffset)
      throws IOException {
    if (!target().createdPartitions().add(new TopicPartition(topic.id(), partition))) {
      return false;
    }
    // Disable retention and compaction until the partition is fully restored.
    PartitionConfig config = PartitionConfig.of(topic.config());
    PartitionConfig configWithoutCleanup =
        new PartitionConfig(
            config.segmentBytes(),
            config.segmentMs(),
            -1,
            -1,
            false,
            true,
            config.usesLogAppendTime());
    target()
        .writer()
        .apply(
            topic.groupOfPartition().get(partition),
            List.of(
                new RestorePartition(
                    topic.id(), topic.name(), partition, configWithoutCleanup, firstOffset)));
    return true;
  }

  @Override
  public void onGroup(GroupCommits group) throws IOException {
    if (request.restoresCommits()) {
      target().offsetRestorer().commitAsync(group);
    }
  }

  /**
   * Makes the restored topics visible. Must be called after the entire backup has been read.
   *
   * @throws IOException if the restore is rejected, in which case no topic becomes visible
   */
  RestoreBackup.RestoreResult publish(BackupManifest manifest) throws IOException {
    List<Topic> published = new ArrayList<>();
    List<String> skippedTopics = new ArrayList<>();
    Map<String, List<Long>> endOffsets = new HashMap<>();
    for (int i = 0; i < target().plan().topics().size(); i++) {
      BackupHeader.BackedUpTopic source = target().header().topics().get(i);
      Optional<Topic> topic = target().plan().topics().get(i);
      if (topic.isPresent() && manifest.deletedTopics().contains(source.name())) {
        skippedTopics.add(source.name());
      } else if (topic.isPresent()) {
        for (int partition = 0; partition < topic.get().partitions(); partition++) {
          // Empty partitions have no batches, so they have not been created yet.
          createPartitionIfAbsent(
              topic.get(), partition, source.partitions().get(partition).startOffset());
        }
        published.add(topic.get());
        endOffsets.put(
            topic.get().name(),
            source.partitions().stream().map(BackedUpRange::endOffset).toList());
      }
    }
    for (Topic topic : published) {
      target().writer().requireInProgress(topic.id());
    }
    long groups = target().offsetRestorer().finish();
    if (!published.isEmpty()) {
      List<UUID> topicIds = published.stream().map(Topic::id).toList();
      publish(
          new MetadataCommand.FinishRestore(
              topicIds, request.replaysQueues() ? Map.of() : endOffsets));
    }
    return reportCompletion(published, skippedTopics, groups);
  }

  private RestoreBackup.RestoreResult reportCompletion(
      List<Topic> published, List<String> skippedTopics, long groups) {
    List<String> topicNames = published.stream().map(Topic::name).toList();
    Cluster cluster = target().cluster();
    ClusterView view = cluster.view();
    List<String> existingQueues =
        view.queues().stream()
            .filter(queue -> queue.topics().stream().anyMatch(topicNames::contains))
            .map(Queue::name)
            .toList();
    LOG.info(
        "restore completed: cluster={} topics={} groups={} queues={} replay={}",
        cluster.name(),
        published.size(),
        groups,
        existingQueues.size(),
        request.replaysQueues());
    long scheduledEvents =
        published.stream().mapToLong(topic -> scheduledCounts.getOrDefault(topic.id(), 0L)).sum();
    if (scheduledEvents > 0) {
      LOG.warn(
          "restored jobs are due at their original times, even if they were cancelled or"
              + " rescheduled: cluster={} events={}",
          cluster.name(),
          scheduledEvents);
    }
    return new RestoreBackup.RestoreResult(
        cluster.name(),
        topicNames,
        groups,
        skippedTopics,
        existingQueues,
        target().header().queues().stream().filter(name -> view.queue(name).isEmpty()).toList(),
        scheduledEvents);
  }

  private void publish(MetadataCommand.FinishRestore command) throws RestoreRejectedException {
    MetadataResult result = finish(command);
    if (result instanceof MetadataResult.CompactionConflict conflict) {
      throw new RestoreRejectedException(QueueConstraints.toError(conflict));
    }
    if (result instanceof MetadataResult.RestoreAbandoned) {
      throw RestoreWriter.abandonedError();
    }
    if (result instanceof MetadataResult.TopicExists(Topic topic)) {
      throw new RestoreRejectedException(
          ServiceError.of(
              ErrorCode.TOPIC_EXISTS,
              "topic %s was created while the restore was running".formatted(topic.name())));
    }
  }

  /**
   * Submits the command that finishes the restore, with retries. If leadership has moved to another
   * node, the outcome is read from the metadata view.
   */
  private MetadataResult finish(MetadataCommand.FinishRestore command)
      throws RestoreRejectedException {
    List<UUID> topicIds = command.topicIds();
    Cluster cluster = target().cluster();
    long startNanos = System.nanoTime();
    while (true) {
      ServiceResult<MetadataResult> result = cluster.submit(command, SUBMIT_TIMEOUT);
      ClusterView view = cluster.view();
      if (result instanceof ServiceResult.Rejected<?>
          && view.restoringTopic(topicIds.getFirst()).isEmpty()) {
        return topicIds.stream().anyMatch(id -> view.topic(id).isPresent())
            ? new MetadataResult.TopicsRestored()
            : new MetadataResult.RestoreAbandoned();
      }
      if (result instanceof ServiceResult.Ok<?>
          || Thread.currentThread().isInterrupted()
          || System.nanoTime() - startNanos > PUBLISH_TIMEOUT.toNanos()) {
        return valueOrThrow(result);
      }
    }
  }

  /** Releases the restore. If it is unfinished, the reconciler then abandons it. */
  @Override
  public void close() {
    RestoreTarget current = target;
    if (current != null) {
      current.cluster().setRestoreRunning(false);
    }
  }
}
