package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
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
 * A backup that is about to be written, or is being written.
 *
 * <h2>Always true</h2>
 *
 * Below the ends in the heading, all replicas of a partition have the same batches until the
 * partition is written ({@link io.ottla.cluster.api.PartitionHolds}). So it does not matter which
 * replica leads.
 *
 * <p>The commits are older than the ends. So the backup has everything that a consumer has
 * published before its commit. A commit beyond an end is written as that end.
 *
 * <h2>Threads</h2>
 *
 * One thread writes and closes; any thread may {@link #end}.
 */
public final class ClusterBackup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterBackup.class);

  /** The longest time for which a partition may be unreadable, such as during elections. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final Duration PAUSE = Duration.ofMillis(50);

  /** The most commits in one line, so that no line is large. */
  private static final int COMMITS_PER_LINE = 1000;

  private final Cluster cluster;
  private final List<Topic> topics;
  private final List<Group> groups;
  private final BackupHeader heading;
  private final Runnable onClose;
  private final BackupPace pace;
  private final CountDownLatch ended = new CountDownLatch(1);

  /** The partitions that are not written yet. Used by the writing thread. */
  private final Set<PartitionId> held;

  /** The topics that were deleted while the backup was written. */
  private final Set<Topic> deleted = new LinkedHashSet<>();

  /**
   * The transactions that were open at the cut. Their records are left out, whatever becomes of
   * them.
   */
  private final Map<PartitionId, List<TransactionRange>> undecided = new HashMap<>();

  /**
   * Signals that the backup cannot be completed. The message tells the reader of the backup why.
   */
  private static final class GivenUpException extends Exception {
    private static final long serialVersionUID = 1L;

    private GivenUpException(String reason) {
      super(reason);
    }
  }

  private ClusterBackup(
      Cluster cluster,
      List<Topic> topics,
      List<Group> groups,
      BackupHeader heading,
      Set<PartitionId> held,
      long bytesPerSecond,
      Runnable onClose) {
    this.cluster = cluster;
    this.topics = List.copyOf(topics);
    this.groups = List.copyOf(groups);
    this.heading = heading;
    this.held = held;
    this.pace = new BackupPace(bytesPerSecond, ended);
    this.onClose = onClose;
  }

  /**
   * Holds the partitions and decides where the backup ends in them.
   *
   * @param groups the consumer groups, as they were before this call
   * @param onClose called once, when an opened backup is closed
   */
  static ServiceResult<ClusterBackup> open(
      Cluster cluster,
      List<Topic> topics,
      List<Group> groups,
      boolean wholeCluster,
      long bytesPerSecond,
      CommitPause pause,
      Runnable onClose)
      throws InterruptedException {
    Set<PartitionId> held = new HashSet<>();
    for (Topic topic : topics) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        held.add(new PartitionId(topic.id(), partition));
      }
    }
    cluster.holds().hold(held);
    cluster.broadcastHolds();
    boolean isOpen = false;
    try {
      ServiceResult<ClusterBackup> opened =
          BackupBoundary.of(cluster, topics, wholeCluster)
              .map(
                  heading ->
                      new ClusterBackup(
                          cluster, topics, groups, heading, held, bytesPerSecond, onClose))
              .then(backup -> backup.withoutOpenTransactions(pause));
      isOpen = opened instanceof ServiceResult.Ok<ClusterBackup>;
      return opened;
    } finally {
      if (!isOpen) {
        held.forEach(cluster.holds()::release);
      }
    }
  }

  private ServiceResult<ClusterBackup> withoutOpenTransactions(CommitPause pause) {
    return pause.undecided().then(this::without);
  }

  /** Returns the description of what the backup will hold. */
  BackupHeader heading() {
    return heading;
  }

  /** Returns a name for a file with this backup, after the cluster and the time. */
  public String fileName() {
    return "%s-%s.tar"
        .formatted(heading.cluster().name(), heading.createdAt().replaceAll("[-:]", ""));
  }

  /**
   * Writes the backup. If it cannot be completed, its last file says why.
   *
   * @return whether the backup is whole
   * @throws IOException if {@code out} takes nothing more
   * @throws InterruptedException if the backup was ended
   */
  public boolean writeTo(OutputStream out) throws IOException, InterruptedException {
    LOG.info("backup begins: cluster={} topics={}", cluster.name(), topics.size());
    BackupWriter writer = BackupWriter.begin(out, heading);
    try {
      for (int topic = 0; topic < topics.size(); topic++) {
        for (int partition = 0; partition < topics.get(topic).partitions(); partition++) {
          write(topic, partition, writer);
          release(new PartitionId(topics.get(topic).id(), partition));
        }
      }
      writeIds(writer);
      writeGroups(writer);
    } catch (GivenUpException e) {
      LOG.warn("backup given up: cluster={} reason={}", cluster.name(), e.getMessage());
      writer.abort(String.valueOf(e.getMessage()));
      return false;
    }
    topics.stream().filter(this::isDeleted).forEach(deleted::add);
    writer.finish(deleted.stream().map(Topic::name).toList());
    LOG.info("backup is whole: cluster={} deletedMeanwhile={}", cluster.name(), deleted.size());
    return true;
  }

  private void write(int topicIndex, int partition, BackupWriter writer)
      throws IOException, InterruptedException, GivenUpException {
    Topic topic = topics.get(topicIndex);
    BackedUpRange range = heading.topics().get(topicIndex).partitions().get(partition);
    long offset = range.startOffset();
    while (offset < range.endOffset()) {
      Optional<ByteBuffer> read = read(topic, partition, offset);
      if (read.isEmpty()) {
        deleted.add(topic);
        return;
      }
      ByteBuffer batches = read.get();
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
            "no batch ends at the cut: topic=%s partition=%d endOffset=%d"
                .formatted(topic.name(), partition, range.endOffset()));
      }
      writer.writeBatches(topicIndex, partition, batches.slice(batches.position(), sizeBytes));
      pace.took(sizeBytes);
    }
  }

  /** Reads the next batches from the leader; empty if the topic is deleted. */
  private Optional<ByteBuffer> read(Topic topic, int partition, long offset)
      throws InterruptedException, GivenUpException {

    String where = "topic %s, partition %d, offset %d".formatted(topic.name(), partition, offset);
    long startNanos = System.nanoTime();
    String failure = "there is no leader";
    while (System.nanoTime() - startNanos < PATIENCE.toNanos()) {
      Optional<PartitionReader> leader = cluster.dataGroup(topic, partition).leaderReader();
      try {
        if (leader.isPresent()) {
          switch (read(leader.get(), topic, partition, offset)) {
            case PartitionRead.Batches(ByteBuffer bytes, long _, long _)
                when bytes.hasRemaining() -> {
              return Optional.of(bytes);
            }
            case PartitionRead.Batches _ -> failure = "the leader does not have it";
            case PartitionRead.OutOfRange(long startOffset, long _) when startOffset > offset ->
                throw new GivenUpException(
                    where + ": retention had to remove events, since a disk is full");
            case PartitionRead.OutOfRange _ -> failure = "the leader does not have it";
            case PartitionRead.NoSuchPartition _ -> failure = "the leader does not have it";
          }
        }
      } catch (CorruptBatchException e) {
        throw new GivenUpException(where + ": damaged in all replicas: " + e.getMessage());
      } catch (IOException e) {
        // The broker stops or its disk fails. Another one leads soon.
        LOG.debug("not read: {}", where, e);
        failure = "the leader cannot read it";
      }
      if (isDeleted(topic)) {
        return Optional.empty();
      }
      pause(PAUSE);
    }
    throw new GivenUpException(where + ": " + failure);
  }

  private PartitionRead read(PartitionReader leader, Topic topic, int partition, long offset)
      throws IOException {
    PartitionId id = new PartitionId(topic.id(), partition);
    List<TransactionRange> open = undecided.getOrDefault(id, List.of());
    PartitionRead read = leader.read(topic.id(), partition, offset, BackupWriter.TARGET_FILE_BYTES);
    if (open.isEmpty()
        || !(read instanceof PartitionRead.Batches(ByteBuffer bytes, long start, long end))) {
      return read;
    }
    // Behind the stable end there may be events that were acked before the cut.
    return new PartitionRead.Batches(
        bytes.hasRemaining()
            ? BatchPatch.stripRecords(
                bytes, batch -> open.stream().anyMatch(range -> range.contains(batch)))
            : cluster
                .dataGroup(topic, partition)
                .queryLeader(
                    new LeaderQuery.BackupBatches(id, offset, BackupWriter.TARGET_FILE_BYTES, open))
                .flatMap(found -> found)
                .orElse(bytes),
        start,
        end);
  }

  private ServiceResult<ClusterBackup> without(Map<PartitionId, List<TransactionRange>> open) {
    undecided.putAll(open);
    return ServiceResult.ok(this);
  }

  private boolean isDeleted(Topic topic) {
    return cluster.isViewCurrent() && cluster.view().topic(topic.id()).isEmpty();
  }

  private void pause(Duration longest) throws InterruptedException {
    if (ended.await(longest.toNanos(), TimeUnit.NANOSECONDS)) {
      throw new InterruptedException("the backup was ended");
    }
  }

  /**
   * Writes the ids of the backup's events. The id of a later event would keep that event from being
   * published again.
   */
  private void writeIds(BackupWriter writer)
      throws IOException, InterruptedException, GivenUpException {
    for (int index = 0; index < topics.size(); index++) {
      Topic topic = topics.get(index);
      for (int partition = 0; partition < topic.partitions(); partition++) {
        long endOffset = heading.topics().get(index).partitions().get(partition).endOffset();
        var question = new LeaderQuery.IdsBelow(new PartitionId(topic.id(), partition), endOffset);
        for (IdWindow.Snapshot piece : askLeader(topic, partition, question)) {
          writer.writeIds(index, partition, piece.toBytes());
          pace.took(piece.sizeBytes());
        }
      }
    }
  }

  private <T> T askLeader(Topic topic, int partition, LeaderQuery<T> question)
      throws InterruptedException, GivenUpException {
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos < PATIENCE.toNanos()) {
      DataGroup group = cluster.dataGroup(topic, partition);
      Optional<T> answer = group.queryLeader(question);
      if (answer.isPresent() && cluster.confirmOwnership(group, topic, partition)) {
        return answer.get();
      }
      pause(PAUSE);
    }
    throw new GivenUpException(
        "topic %s, partition %d: there is no leader".formatted(topic.name(), partition));
  }

  private void writeGroups(BackupWriter writer) throws IOException {
    Map<TopicPartition, BackedUpCommit> ends = new HashMap<>();
    for (int topic = 0; topic < topics.size(); topic++) {
      List<BackedUpRange> ranges = heading.topics().get(topic).partitions();
      for (int partition = 0; partition < ranges.size(); partition++) {
        ends.put(
            new TopicPartition(topics.get(topic).id(), partition),
            new BackedUpCommit(
                topics.get(topic).name(), partition, ranges.get(partition).endOffset(), ""));
      }
    }
    LogBounds bounds = LeaderOffsets.now(cluster);
    for (Group group : groups) {
      write(group, ends, bounds, writer);
    }
  }

  private static void write(
      Group group, Map<TopicPartition, BackedUpCommit> ends, LogBounds bounds, BackupWriter writer)
      throws IOException {
    List<BackedUpCommit> commits = new ArrayList<>();
    for (Map.Entry<TopicPartition, CommittedOffset> entry : group.offsets().entrySet()) {
      BackedUpCommit end = ends.get(entry.getKey());
      if (end != null && entry.getValue().offset() >= 0) {
        CommittedOffset committed = entry.getValue();
        long offset = Math.min(bounds.validatedOffset(entry.getKey(), committed), end.offset());
        commits.add(new BackedUpCommit(end.topic(), end.partition(), offset, committed.metadata()));
      }
      if (commits.size() == COMMITS_PER_LINE) {
        writer.writeGroup(new GroupCommits(group.name(), commits));
        commits.clear();
      }
    }
    if (!commits.isEmpty()) {
      writer.writeGroup(new GroupCommits(group.name(), commits));
    }
  }

  private void release(PartitionId partition) {
    if (held.remove(partition)) {
      cluster.holds().release(partition);
    }
  }

  /** Ends the writing soon, since nobody takes the backup any more. */
  public void end() {
    ended.countDown();
  }

  @Override
  public void close() {
    held.forEach(cluster.holds()::release);
    held.clear();
    onClose.run();
  }

  /** Keeps the rate of a backup below a limit, on average over a second. Has one owner. */
  private static final class BackupPace {
    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final long bytesPerSecond;
    private final CountDownLatch ended;
    private long sinceNanos = System.nanoTime();
    private long bytes;

    /**
     * Creates a pace.
     *
     * @param ended ends every wait
     */
    BackupPace(long bytesPerSecond, CountDownLatch ended) {
      this.bytesPerSecond = bytesPerSecond;
      this.ended = ended;
    }

    /**
     * Counts bytes, and waits if there were too many. Time in which less was read is not made up
     * for.
     *
     * @throws InterruptedException if the backup was ended
     */
    void took(long more) throws InterruptedException {
      bytes += more;
      long dueNanos = (long) ((double) bytes / (double) bytesPerSecond * (double) NANOS_PER_SECOND);
      long earlyNanos = dueNanos - (System.nanoTime() - sinceNanos);
      if (ended.await(Math.max(0, earlyNanos), TimeUnit.NANOSECONDS)) {
        throw new InterruptedException("the backup was ended");
      }
      if (System.nanoTime() - sinceNanos >= NANOS_PER_SECOND) {
        sinceNanos = System.nanoTime();
        bytes = 0;
      }
    }
  }
}
