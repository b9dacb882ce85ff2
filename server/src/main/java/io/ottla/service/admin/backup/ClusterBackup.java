package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.producer.IdWindow;
import io.ottla.storage.archive.BackupHeader;
import io.ottla.storage.archive.BackupHeader.BackedUpRange;
import io.ottla.storage.archive.BackupWriter;
import io.ottla.storage.archive.GroupCommits;
import io.ottla.storage.archive.GroupCommits.BackedUpCommit;
import io.ottla.storage.log.LogTransactions.TransactionRange;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open backup, whose boundary is fixed and whose contents can be written to a stream.
 *
 * <h2>Invariants</h2>
 *
 * <p>Until a partition has been written, all its replicas have the same batches below the end
 * offset in the header (see {@link io.ottla.cluster.api.PartitionHolds}). A leader change therefore
 * does not affect the backup.
 *
 * <p>Committed offsets are captured before the end offsets, so the backup contains everything that
 * a consumer published before it committed. A committed offset past a partition's end offset is
 * clamped to it.
 *
 * <h2>Threads</h2>
 *
 * <p>One thread writes and closes the backup. Any thread may call {@link #cancel}.
 */
public final class ClusterBackup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterBackup.class);

  /** How long to retry while a partition is unreadable, for example during an election. */
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);

  private static final Duration RETRY_BACKOFF = Duration.ofMillis(50);

  /** Bounds the length of a line of committed offsets in the backup. */
  private static final int MAX_COMMITS_PER_LINE = 1000;

  private final Cluster cluster;
  private final List<Topic> topics;
  private final List<Group> groups;
  private final BackupHeader header;
  private final Runnable onClose;
  private final Throttler throttler;
  private final CountDownLatch cancelled = new CountDownLatch(1);

  /** The partitions that have not been written yet. Accessed only by the writing thread. */
  private final Set<PartitionId> heldPartitions;

  /** The topics that were deleted while the backup was being written. */
  private final Set<Topic> deletedTopics = new LinkedHashSet<>();

  /**
   * The transactions that were open at the backup boundary. Their records are excluded, even if
   * they commit later.
   */
  private final Map<PartitionId, List<TransactionRange>> openTransactions = new HashMap<>();

  /**
   * Thrown when the backup cannot be completed. The message is written to the backup as the reason.
   */
  private static final class BackupFailedException extends Exception {
    private static final long serialVersionUID = 1L;

    private BackupFailedException(String reason) {
      super(reason);
    }
  }

  private ClusterBackup(
      Cluster cluster,
      List<Topic> topics,
      List<Group> groups,
      BackupHeader header,
      Set<PartitionId> heldPartitions,
      long bytesPerSecond,
      Runnable onClose) {
    this.cluster = cluster;
    this.topics = List.copyOf(topics);
    this.groups = List.copyOf(groups);
    this.header = header;
    this.heldPartitions = heldPartitions;
    this.throttler = new Throttler(bytesPerSecond, cancelled);
    this.onClose = onClose;
  }

  /**
   * Places holds on the partitions and captures the backup boundary.
   *
   * @param groups a snapshot of the consumer groups, taken before this call
   * @param onClose called when the backup is closed; not called if opening fails
   */
  static ServiceResult<ClusterBackup> open(
      Cluster cluster,
      List<Topic> topics,
      List<Group> groups,
      boolean isFullBackup,
      long bytesPerSecond,
      CommitPause commitPause,
      Runnable onClose)
      throws InterruptedException {
    Set<PartitionId> heldPartitions = new HashSet<>();
    for (Topic topic : topics) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        heldPartitions.add(new PartitionId(topic.id(), partition));
      }
    }
    cluster.holds().hold(heldPartitions);
    cluster.broadcastHolds();
    boolean isOpen = false;
    try {
      ServiceResult<ClusterBackup> result =
          BackupBoundary.capture(cluster, topics, isFullBackup)
              .map(
                  header ->
                      new ClusterBackup(
                          cluster, topics, groups, header, heldPartitions, bytesPerSecond, onClose))
              .then(backup -> backup.withoutOpenTransactions(commitPause));
      isOpen = result instanceof ServiceResult.Ok<ClusterBackup>;
      return result;
    } finally {
      if (!isOpen) {
        heldPartitions.forEach(cluster.holds()::release);
      }
    }
  }

  private ServiceResult<ClusterBackup> withoutOpenTransactions(CommitPause commitPause) {
    return commitPause.openTransactions().then(this::excludeTransactions);
  }

  /** Returns the header, which describes the contents of the backup. */
  BackupHeader header() {
    return header;
  }

  /** Returns a suggested file name, built from the cluster name and the creation time. */
  public String fileName() {
    return "%s-%s.tar"
        .formatted(header.cluster().name(), header.createdAt().replaceAll("[-:]", ""));
  }

  /**
   * Writes the backup as a tar archive. If it cannot be completed, the last file in the archive
   * contains the reason.
   *
   * @return true if the backup is complete
   * @throws IOException if writing to {@code out} fails
   * @throws InterruptedException if the backup is cancelled or the thread is interrupted
   */
  public boolean writeTo(OutputStream out) throws IOException, InterruptedException {
    LOG.info("backup started: cluster={} topics={}", cluster.name(), topics.size());
    BackupWriter writer = BackupWriter.begin(out, header);
    try {
      for (int topic = 0; topic < topics.size(); topic++) {
        for (int partition = 0; partition < topics.get(topic).partitions(); partition++) {
          writePartition(topic, partition, writer);
          release(new PartitionId(topics.get(topic).id(), partition));
        }
      }
      writeIds(writer);
      writeGroups(writer);
    } catch (BackupFailedException e) {
      LOG.warn("backup failed: cluster={} reason={}", cluster.name(), e.getMessage());
      writer.abort(String.valueOf(e.getMessage()));
      return false;
    }
    topics.stream().filter(this::isDeleted).forEach(deletedTopics::add);
    writer.finish(deletedTopics.stream().map(Topic::name).toList());
    LOG.info("backup completed: cluster={} deletedTopics={}", cluster.name(), deletedTopics.size());
    return true;
  }

  private void writePartition(int topicIndex, int partition, BackupWriter writer)
      throws IOException, InterruptedException, BackupFailedException {
    Topic topic = topics.get(topicIndex);
    BackedUpRange range = header.topics().get(topicIndex).partitions().get(partition);
    long offset = range.startOffset();
    while (offset < range.endOffset()) {
      Optional<ByteBuffer> result = readWithRetries(topic, partition, offset);
      if (result.isEmpty()) {
        deletedTopics.add(topic);
        return;
      }
      ByteBuffer batches = result.get();
      int sizeBytes = 0;
      for (RecordBatch batch : RecordBatches.iterate(batches)) {
        if (batch.baseOffset() >= range.endOffset()) {
          break;
        }
        sizeBytes += batch.sizeBytes();
        offset = batch.nextOffset();
      }
      if (sizeBytes == 0 || offset > range.endOffset()) {
        throw new IllegalStateException(
            "no batch ends at the backup boundary: topic=%s partition=%d endOffset=%d"
                .formatted(topic.name(), partition, range.endOffset()));
      }
      writer.writeBatches(topicIndex, partition, batches.slice(batches.position(), sizeBytes));
      throttler.throttle(sizeBytes);
    }
  }

  /**
   * Reads the next batches from the leader, retrying until the timeout. Returns empty if the topic
   * has been deleted.
   */
  private Optional<ByteBuffer> readWithRetries(Topic topic, int partition, long offset)
      throws InterruptedException, BackupFailedException {

    String location =
        "topic %s, partition %d, offset %d".formatted(topic.name(), partition, offset);
    long startNanos = System.nanoTime();
    String failure = "no leader is available";
    while (System.nanoTime() - startNanos < READ_TIMEOUT.toNanos()) {
      Optional<PartitionReader> leader = cluster.dataGroup(topic, partition).leaderReader();
      try {
        if (leader.isPresent()) {
          switch (readFromLeader(leader.get(), topic, partition, offset)) {
            case PartitionRead.Batches(ByteBuffer bytes, _) when bytes.hasRemaining() -> {
              return Optional.of(bytes);
            }
            case PartitionRead.Batches _ -> failure = "the leader does not have this offset";
            case PartitionRead.OutOfRange(LogOffsets offsets)
                when offsets.logStartOffset() > offset ->
                throw new BackupFailedException(
                    location + ": retention deleted the events because a disk is full");
            case PartitionRead.OutOfRange _ -> failure = "the leader does not have this offset";
            case PartitionRead.NoSuchPartition _ ->
                failure = "the leader does not have this partition";
          }
        }
      } catch (CorruptBatchException e) {
        throw new BackupFailedException(location + ": corrupt on all replicas: " + e.getMessage());
      } catch (IOException e) {
        // The broker is stopping or its disk is failing. Retry with the next leader.
        LOG.debug("backup read failed: {}", location, e);
        failure = "the read failed: " + e.getMessage();
      }
      if (isDeleted(topic)) {
        return Optional.empty();
      }
      backOff(RETRY_BACKOFF);
    }
    throw new BackupFailedException(location + ": " + failure);
  }

  private PartitionRead readFromLeader(
      PartitionReader leader, Topic topic, int partition, long offset)
      throws IOException, InterruptedException, BackupFailedException {
    PartitionId id = new PartitionId(topic.id(), partition);
    List<TransactionRange> transactions = openTransactions.getOrDefault(id, List.of());
    PartitionRead result =
        leader.read(topic.id(), partition, offset, BackupWriter.TARGET_FILE_BYTES);
    if (transactions.isEmpty()
        || !(result instanceof PartitionRead.Batches(ByteBuffer bytes, LogOffsets offsets))) {
      return result;
    }
    // Events that were acknowledged before the backup started may lie past the last stable offset.
    return new PartitionRead.Batches(
        bytes.hasRemaining()
            ? BatchPatch.stripRecords(
                bytes, batch -> transactions.stream().anyMatch(range -> range.contains(batch)))
            : queryLeader(
                    topic,
                    partition,
                    new LeaderQuery.BackupBatches(
                        id, offset, BackupWriter.TARGET_FILE_BYTES, transactions))
                .orElse(bytes),
        offsets);
  }

  private ServiceResult<ClusterBackup> excludeTransactions(
      Map<PartitionId, List<TransactionRange>> transactions) {
    openTransactions.putAll(transactions);
    return ServiceResult.ok(this);
  }

  private boolean isDeleted(Topic topic) {
    return cluster.isViewCurrent() && cluster.view().topic(topic.id()).isEmpty();
  }

  private void backOff(Duration duration) throws InterruptedException {
    if (cancelled.await(duration.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new InterruptedException("the backup was cancelled");
    }
  }

  /**
   * Writes the deduplication ids of the events in the backup. Ids of later events are omitted,
   * because they would prevent those events from being republished after a restore.
   */
  private void writeIds(BackupWriter writer)
      throws IOException, InterruptedException, BackupFailedException {
    for (int topicIndex = 0; topicIndex < topics.size(); topicIndex++) {
      Topic topic = topics.get(topicIndex);
      for (int partition = 0; partition < topic.partitions(); partition++) {
        writePartitionIds(topicIndex, partition, writer);
      }
    }
  }

  private void writePartitionIds(int topicIndex, int partition, BackupWriter writer)
      throws IOException, InterruptedException, BackupFailedException {
    Topic topic = topics.get(topicIndex);
    PartitionId id = new PartitionId(topic.id(), partition);
    long endOffset = header.topics().get(topicIndex).partitions().get(partition).endOffset();
    IdWindow.Snapshot page =
        queryLeader(topic, partition, new LeaderQuery.EventIds(id, 0, endOffset));
    while (!page.ids().isEmpty()) {
      long nextOffset = page.ids().getLast().offset() + 1;
      IdWindow.Snapshot next =
          queryLeader(topic, partition, new LeaderQuery.EventIds(id, nextOffset, endOffset));
      // Ids may be evicted between two pages. The restored window must not claim to cover them.
      long evictedUpToMs = Math.max(page.evictedUpToMs(), next.evictedUpToMs());
      writer.writeIds(
          topicIndex, partition, new IdWindow.Snapshot(evictedUpToMs, page.ids()).toBytes());
      throttler.throttle(page.sizeBytes());
      page = next;
    }
  }

  private <T> T queryLeader(Topic topic, int partition, LeaderQuery<T> query)
      throws InterruptedException, BackupFailedException {
    long startNanos = System.nanoTime();
    String failure = "the partition is moving to another data group";
    while (System.nanoTime() - startNanos < READ_TIMEOUT.toNanos()) {
      DataGroup group = cluster.dataGroup(topic, partition);
      switch (group.queryLeader(query)) {
        case ServiceResult.Ok<T>(T value) -> {
          if (cluster.confirmOwnership(group, topic, partition)) {
            return value;
          }
        }
        case ServiceResult.Rejected<T>(ServiceError error) -> failure = error.detail();
      }
      backOff(RETRY_BACKOFF);
    }
    throw new BackupFailedException(
        "topic %s, partition %d: %s".formatted(topic.name(), partition, failure));
  }

  private void writeGroups(BackupWriter writer) throws IOException {
    Map<TopicPartition, BackedUpCommit> endOffsets = new HashMap<>();
    for (int topic = 0; topic < topics.size(); topic++) {
      List<BackedUpRange> ranges = header.topics().get(topic).partitions();
      for (int partition = 0; partition < ranges.size(); partition++) {
        endOffsets.put(
            new TopicPartition(topics.get(topic).id(), partition),
            new BackedUpCommit(
                topics.get(topic).name(), partition, ranges.get(partition).endOffset(), ""));
      }
    }
    LogBounds bounds = LeaderOffsets.now(cluster);
    for (Group group : groups) {
      writeGroup(group, endOffsets, bounds, writer);
    }
  }

  private static void writeGroup(
      Group group,
      Map<TopicPartition, BackedUpCommit> endOffsets,
      LogBounds bounds,
      BackupWriter writer)
      throws IOException {
    List<BackedUpCommit> commits = new ArrayList<>();
    for (Map.Entry<TopicPartition, CommittedOffset> entry : group.offsets().entrySet()) {
      BackedUpCommit end = endOffsets.get(entry.getKey());
      if (end != null && entry.getValue().offset() >= 0) {
        CommittedOffset committed = entry.getValue();
        long offset = Math.min(bounds.validatedOffset(entry.getKey(), committed), end.offset());
        commits.add(new BackedUpCommit(end.topic(), end.partition(), offset, committed.metadata()));
      }
      if (commits.size() == MAX_COMMITS_PER_LINE) {
        writer.writeGroup(new GroupCommits(group.name(), commits));
        commits.clear();
      }
    }
    if (!commits.isEmpty()) {
      writer.writeGroup(new GroupCommits(group.name(), commits));
    }
  }

  private void release(PartitionId partition) {
    if (heldPartitions.remove(partition)) {
      cluster.holds().release(partition);
    }
  }

  /**
   * Cancels the backup, for example because the client has disconnected. Does not wait for the
   * writing thread to stop.
   */
  public void cancel() {
    cancelled.countDown();
  }

  @Override
  public void close() {
    heldPartitions.forEach(cluster.holds()::release);
    heldPartitions.clear();
    onClose.run();
  }

  /** Limits the byte rate of a backup, averaged over one second. Not thread-safe. */
  private static final class Throttler {
    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final long bytesPerSecond;
    private final CountDownLatch cancelled;
    private long windowStartNanos = System.nanoTime();
    private long windowBytes;

    /**
     * Creates a throttler.
     *
     * @param cancelled a latch that aborts all waits once it is released
     */
    Throttler(long bytesPerSecond, CountDownLatch cancelled) {
      this.bytesPerSecond = bytesPerSecond;
      this.cancelled = cancelled;
    }

    /**
     * Records bytes, and blocks as long as needed to stay within the rate. Unused allowance does
     * not carry over to the next window.
     *
     * @throws InterruptedException if the backup is cancelled
     */
    void throttle(long sizeBytes) throws InterruptedException {
      windowBytes += sizeBytes;
      long targetNanos =
          (long) ((double) windowBytes / (double) bytesPerSecond * (double) NANOS_PER_SECOND);
      long delayNanos = targetNanos - (System.nanoTime() - windowStartNanos);
      if (cancelled.await(Math.max(0, delayNanos), TimeUnit.NANOSECONDS)) {
        throw new InterruptedException("the backup was cancelled");
      }
      if (System.nanoTime() - windowStartNanos >= NANOS_PER_SECOND) {
        windowStartNanos = System.nanoTime();
        windowBytes = 0;
      }
    }
  }
}
