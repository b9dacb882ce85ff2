package io.ottla.service.admin.backup;

import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.Clusters;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataCommand.AppendAt;
import io.ottla.state.partition.DataCommand.RestoreIds;
import io.ottla.state.partition.DataCommand.RestorePartition;
import io.ottla.state.partition.DataCommand.TrimFront;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.producer.CorruptEntryException;
import io.ottla.state.producer.IdWindow;
import io.ottla.storage.archive.BackupHeader;
import io.ottla.storage.archive.BackupHeader.BackedUpRange;
import io.ottla.storage.archive.BackupManifest;
import io.ottla.storage.archive.BackupVisitor;
import io.ottla.storage.archive.GroupCommits;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A restore that is under way. It takes the content of a backup and writes it into partitions that
 * nobody sees.
 *
 * <h2>Always true</h2>
 *
 * The metadata knows the topics before any group has their partitions, and no client sees them
 * until {@link #publish}. Partitions are dropped only after the metadata has abandoned the restore,
 * and then {@code publish} is refused. So the topics appear whole or not at all, wherever the lead
 * goes meanwhile.
 *
 * <p>Used by one thread.
 */
final class RestoreJob implements BackupVisitor, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreJob.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration PUBLISHING_PATIENCE = Duration.ofMinutes(5);

  /** The most commands in one entry, so that its results stay small. */
  private static final int COMMANDS_PER_ENTRY = 2000;

  /**
   * The number of ids beyond those in the backup that are left out. The old cluster may have given
   * them after the backup was made.
   */
  private static final int SKIPPED_IDS = 1_000_000;

  private final Deployment deployment;
  private final GroupCoordinators coordinators;
  private final RestoreBackup.RestoreRequest request;

  /** The parts that exist once the heading is read. */
  private @Nullable RestoreTarget target;

  private record RestoreTarget(
      Cluster cluster,
      BackupHeader heading,
      RestorePlan plan,
      RestoreEntries entries,
      RestoreCommits commits,
      Set<TopicPartition> created) {}

  RestoreJob(
      Deployment deployment, GroupCoordinators coordinators, RestoreBackup.RestoreRequest request) {
    this.deployment = deployment;
    this.coordinators = coordinators;
    this.request = request;
  }

  @Override
  public void onHeader(BackupHeader heading) throws IOException {
    Cluster cluster = cluster(heading.cluster());
    skipIds(cluster, heading.cluster());
    RestorePlan plan = RestorePlan.of(cluster, heading, request);
    RestoreCommits commits = new RestoreCommits(cluster, coordinators);
    for (int i = 0; i < plan.topics().size(); i++) {
      BackupHeader.BackedUpTopic from = heading.topics().get(i);
      plan.topics().get(i).ifPresent(topic -> addCommits(commits, from, topic));
    }
    target =
        new RestoreTarget(
            cluster, heading, plan, new RestoreEntries(cluster), commits, new HashSet<>());
    cluster.setRestoreRunning(true);
    var _ = value(cluster.submit(new MetadataCommand.BeginRestore(plan.restored()), TIMEOUT));
    LOG.info("restore begins: cluster={} topics={}", cluster.name(), plan.restored().size());
  }

  private static void addCommits(
      RestoreCommits commits, BackupHeader.BackedUpTopic from, Topic topic) {
    for (int partition = 0; partition < topic.partitions(); partition++) {
      BackedUpRange range = from.partitions().get(partition);
      commits.add(
          from.name(),
          topic.name(),
          new TopicPartition(topic.id(), partition),
          new LogBounds.Bounds(range.startOffset(), range.endOffset()));
    }
  }

  /** Returns the cluster that gets the topics, and creates it if it does not exist. */
  private Cluster cluster(BackupHeader.BackedUpCluster from) throws RestoreRejectedException {
    String name = request.cluster().orElse(from.name());
    switch (deployment.resolveCluster(Optional.of(name))) {
      case ServiceResult.Ok<Cluster>(Cluster cluster) -> {
        if (!cluster.awaitCurrentView()) {
          throw new RestoreRejectedException(
              ServiceError.of(ErrorCode.NOT_READY, "cluster " + name + " is not ready")
                  .retrySoon());
        }
        return cluster;
      }
      case ServiceResult.Rejected<Cluster>(ServiceError refusal) -> {
        if (refusal.code() != ErrorCode.CLUSTER_NOT_FOUND) {
          throw new RestoreRejectedException(refusal);
        }
      }
    }
    return value(
        new Clusters(deployment)
            .create(
                new Clusters.NewCluster(
                    name,
                    OptionalInt.of(Math.min(from.brokers(), deployment.maxBrokers())),
                    Optional.empty(),
                    OptionalInt.of(from.partitions()),
                    OptionalDouble.of(from.retentionHours()),
                    OptionalInt.empty()),
                OptionalInt.of(from.number())));
  }

  /**
   * Leaves out the ids that the old cluster may have given. A cluster without users' topics may
   * have been created for a restore that ended before this step.
   */
  private static void skipIds(Cluster cluster, BackupHeader.BackedUpCluster from)
      throws RestoreRejectedException {
    if (cluster.view().topics().stream().allMatch(Topic::internal)) {
      var skip =
          new MetadataCommand.SkipIds(
              skipped(from.consumersRegistered()), skipped(from.producersRegistered()));
      var _ = value(cluster.submit(skip, TIMEOUT));
    }
  }

  private static int skipped(long registered) {
    return Math.clamp(registered, 0, Integer.MAX_VALUE - SKIPPED_IDS) + SKIPPED_IDS;
  }

  private static <T> T value(ServiceResult<T> answer) throws RestoreRejectedException {
    return switch (answer) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T>(ServiceError refusal) ->
          throw new RestoreRejectedException(refusal);
    };
  }

  private RestoreTarget target() {
    RestoreTarget known = target;
    if (known == null) {
      throw new IllegalStateException("the heading comes first");
    }
    return known;
  }

  @Override
  public void onBatches(int topicIndex, int partition, ByteBuffer batches) throws IOException {
    Optional<Topic> restored = target().plan().topics().get(topicIndex);
    if (restored.isEmpty()) {
      return;
    }
    Topic topic = restored.get();
    int group = topic.groupOfPartition().get(partition);
    boolean isFirst = create(topic, partition, batches.getLong(batches.position()));
    List<AppendAt> appends = new ArrayList<>();
    for (RecordBatch batch : RecordBatches.iterate(batches)) {
      if (appends.size() == COMMANDS_PER_ENTRY) {
        target().entries().apply(group, appends);
        appends = new ArrayList<>();
      }
      appends.add(new AppendAt(topic.id(), partition, batch.baseOffset(), batch.bytes()));
    }
    target().entries().apply(group, appends);
    long startOffset =
        target().heading().topics().get(topicIndex).partitions().get(partition).startOffset();
    if (isFirst && startOffset > batches.getLong(batches.position())) {
      target().entries().apply(group, List.of(new TrimFront(topic.id(), partition, startOffset)));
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
          ServiceError.of(ErrorCode.DAMAGED_BACKUP, "the backup is damaged: " + e.getMessage()));
    }
    BackedUpRange range = target().heading().topics().get(topicIndex).partitions().get(partition);
    create(topic, partition, range.startOffset()); // retention may have left only the ids
    for (IdWindow.Snapshot piece : ids.chunksBelow(range.endOffset())) {
      var restore = new RestoreIds(topic.id(), partition, target().cluster().maxDedupIds(), piece);
      target().entries().apply(topic.groupOfPartition().get(partition), List.of(restore));
    }
  }

  /** Creates a partition if this restore has not done so. Returns whether it did. */
  private boolean create(Topic topic, int partition, long firstOffset) throws IOException {
    if (!target().created().add(new TopicPartition(topic.id(), partition))) {
      return false;
    }
    // Neither retention nor compaction may touch the partition before it is whole.
    PartitionConfig config = PartitionConfig.of(topic.config());
    PartitionConfig untouched =
        new PartitionConfig(
            config.segmentBytes(),
            config.segmentMs(),
            -1,
            -1,
            false,
            true,
            config.usesLogAppendTime());
    target()
        .entries()
        .apply(
            topic.groupOfPartition().get(partition),
            List.of(
                new RestorePartition(topic.id(), topic.name(), partition, untouched, firstOffset)));
    return true;
  }

  @Override
  public void onGroup(GroupCommits group) throws IOException {
    if (request.restoresCommits()) {
      target().commits().commit(group);
    }
  }

  /**
   * Makes the restored topics visible, after the whole backup was read.
   *
   * @throws IOException if this is refused; no topic is visible then
   */
  RestoreBackup.Restored publish(BackupManifest manifest) throws IOException {
    List<Topic> published = new ArrayList<>();
    List<String> leftOut = new ArrayList<>();
    for (int i = 0; i < target().plan().topics().size(); i++) {
      BackupHeader.BackedUpTopic from = target().heading().topics().get(i);
      Optional<Topic> topic = target().plan().topics().get(i);
      if (topic.isPresent() && manifest.deletedTopics().contains(from.name())) {
        leftOut.add(from.name());
      } else if (topic.isPresent()) {
        for (int partition = 0; partition < topic.get().partitions(); partition++) {
          // Partitions without events have had no batches.
          create(topic.get(), partition, from.partitions().get(partition).startOffset());
        }
        published.add(topic.get());
      }
    }
    for (Topic topic : published) {
      target().entries().requireOpen(topic.id());
    }
    long groups = target().commits().finish();
    if (!published.isEmpty()) {
      publish(published);
    }
    Cluster cluster = target().cluster();
    LOG.info("restored: cluster={} topics={} groups={}", cluster.name(), published.size(), groups);
    return new RestoreBackup.Restored(
        cluster.name(),
        published.stream().map(Topic::name).toList(),
        groups,
        leftOut,
        target().heading().queues());
  }

  private void publish(List<Topic> topics) throws RestoreRejectedException {
    MetadataResult result = finish(topics.stream().map(Topic::id).toList());
    if (result instanceof MetadataResult.RestoreAbandoned) {
      throw RestoreEntries.abandoned();
    }
    if (result instanceof MetadataResult.TopicExists(Topic topic)) {
      throw new RestoreRejectedException(
          ServiceError.of(
              ErrorCode.TOPIC_EXISTS,
              "topic %s was created while the backup was restored".formatted(topic.name())));
    }
  }

  /** Returns how the restore ends. If another node leads by now, the view tells what it decided. */
  private MetadataResult finish(List<UUID> ids) throws RestoreRejectedException {
    Cluster cluster = target().cluster();
    long startNanos = System.nanoTime();
    while (true) {
      ServiceResult<MetadataResult> answer =
          cluster.submit(new MetadataCommand.FinishRestore(ids), TIMEOUT);
      ClusterView view = cluster.view();
      if (answer instanceof ServiceResult.Rejected<?>
          && view.restoringTopic(ids.getFirst()).isEmpty()) {
        return ids.stream().anyMatch(id -> view.topic(id).isPresent())
            ? new MetadataResult.TopicsRestored()
            : new MetadataResult.RestoreAbandoned();
      }
      if (answer instanceof ServiceResult.Ok<?>
          || Thread.currentThread().isInterrupted()
          || System.nanoTime() - startNanos > PUBLISHING_PATIENCE.toNanos()) {
        return value(answer);
      }
    }
  }

  /** Leaves a restore that is still open to the reconciler, which abandons it. */
  @Override
  public void close() {
    RestoreTarget known = target;
    if (known != null) {
      known.cluster().setRestoreRunning(false);
    }
  }
}
