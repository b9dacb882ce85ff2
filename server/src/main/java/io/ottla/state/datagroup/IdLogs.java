package io.ottla.state.datagroup;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Entry;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.ids.IdLog;
import io.ottla.storage.ids.IdRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link IdLog}s of a data group: one for each partition that has had an event id, and one for
 * the idempotency keys of the group's transactions. A log's <i>owner</i> is the id of its
 * partition, or {@link #keyOwner}.
 *
 * <p>A checkpoint lists each log as a partition, with the complement of its owner's number. That
 * makes rebuilds, splits, repairs and backups include it. No command or client can address it.
 *
 * <p>Only the apply thread modifies the logs. Any thread may call the public methods and {@link
 * #find}.
 */
public final class IdLogs implements StateComponent {
  /** How long an idempotency key is recognized. */
  static final long KEY_WINDOW_MS = Duration.ofDays(1).toMillis();

  /** A transaction is checked again if more keys than this commit while it is in flight. */
  private static final int RETAINED_KEYS = 1024;

  /** Takes the place of a topic name for the idempotency keys. */
  public static final String KEYS_NAME = "__idempotency_keys";

  private static final UUID KEYS_ID =
      UUID.nameUUIDFromBytes(KEYS_NAME.getBytes(StandardCharsets.UTF_8));

  private static final long SEGMENT_BYTES = 256 << 20;
  private static final int SEGMENTS_PER_WINDOW = 8;
  private static final long MIN_SEGMENT_MS = Duration.ofSeconds(10).toMillis();
  private static final BinaryCodec<Section> SECTION = RecordCodecs.of(Section.class);

  private final Disk disk;
  private final PartitionOpener opener;
  private final PartitionChangeLog changes;
  private final PartitionId keyOwner;
  private final Map<PartitionId, OpenLog> byOwner = new ConcurrentHashMap<>();

  /** The logs that a checkpoint lists, until {@link #restore} has their tails. */
  private final List<PartitionReplica> restoring = new ArrayList<>();

  /** For the logs that the current entry has appended to, their record counts before it. */
  private final Map<PartitionId, Long> countsBeforeEntry = new HashMap<>();

  private @Nullable Entry entry;

  /** The section of a checkpoint. */
  record Section(Map<PartitionId, IdLog.Tail> tails) {}

  /** An id log, and the hidden partition with its segments. */
  record OpenLog(PartitionReplica replica, IdLog ids) {
    long windowMs() {
      return replica.config().minIdWindowMs();
    }
  }

  IdLogs(int group, Disk disk, PartitionOpener opener, PartitionChangeLog changes) {
    this.disk = disk;
    this.opener = opener;
    this.changes = changes;
    this.keyOwner = keyOwner(group);
  }

  /** Returns the owner of the log with the idempotency keys of a data group. */
  public static PartitionId keyOwner(int group) {
    return new PartitionId(KEYS_ID, group);
  }

  public boolean isEmpty() {
    return byOwner.isEmpty();
  }

  /** Returns all logs. */
  public List<IdLog> all() {
    return byOwner.values().stream().map(OpenLog::ids).toList();
  }

  /** Returns the disk space that the ids of a partition take on this replica. */
  public long sizeBytes(PartitionId partition) {
    return find(partition).map(log -> log.ids().sizeBytes()).orElse(0L);
  }

  /** Adds the disk space of each log to its topic. The keys count for an id that no topic has. */
  public void addSizes(Map<UUID, Long> bytesByTopic) {
    byOwner.forEach(
        (owner, log) -> bytesByTopic.merge(owner.topicId(), log.ids().sizeBytes(), Long::sum));
  }

  /** Returns the guarded time after which {@link #expire} has an effect, or the maximum. */
  long nextExpiryMs() {
    return byOwner.values().stream()
        .mapToLong(
            log -> log.ids().nextExpiryMs(log.windowMs(), log.replica().config().segmentMs()))
        .reduce(Long.MAX_VALUE, Math::min);
  }

  Optional<OpenLog> find(PartitionId owner) {
    return Optional.ofNullable(byOwner.get(owner));
  }

  Optional<OpenLog> keys() {
    return find(keyOwner);
  }

  List<PartitionReplica> replicas() {
    return byOwner.values().stream().map(OpenLog::replica).toList();
  }

  /** Converts the id of a hidden partition to its owner, and back. */
  public static PartitionId complement(PartitionId id) {
    return new PartitionId(id.topicId(), ~id.partition());
  }

  void beginEntry(Entry next) {
    entry = next;
  }

  void endEntry() {
    entry = null;
    countsBeforeEntry.clear();
  }

  /** Returns the entry that is being applied. */
  Entry entry() {
    return Objects.requireNonNull(entry);
  }

  /** Creates the log of a partition. Readers find it only once it has the given records. */
  void create(PartitionReplica owner, List<IdRecord> records, long forgottenUpToMs)
      throws IOException {
    OpenLog log =
        create(owner.id(), owner.topicName(), owner.config().minIdWindowMs(), forgottenUpToMs);
    write(log, records);
    byOwner.put(owner.id(), log);
    changes.beforeChange(owner.id());
  }

  private OpenLog create(PartitionId owner, String name, long windowMs, long forgottenUpToMs)
      throws IOException {
    var command = new CreatePartition(owner.topicId(), name, ~owner.partition(), config(windowMs));
    return open(opener.create(command, 0, entry().index()), IdLog.Tail.empty(forgottenUpToMs));
  }

  private OpenLog open(PartitionReplica replica, IdLog.Tail tail) {
    int retained = replica.topicId().equals(KEYS_ID) ? RETAINED_KEYS : 0;
    return new OpenLog(replica, new IdLog(disk, replica.log(), replica.topicId(), tail, retained));
  }

  private static PartitionConfig config(long windowMs) {
    long segmentMs = Math.max(windowMs / SEGMENTS_PER_WINDOW, MIN_SEGMENT_MS);
    return new PartitionConfig(
        SEGMENT_BYTES, segmentMs, windowMs, -1, false, true, false, windowMs);
  }

  /** Gives the log of a partition, if it has one, the partition's window. */
  void onConfigChange(PartitionReplica owner) {
    find(owner.id())
        .ifPresent(log -> log.replica().updateConfig(config(owner.config().minIdWindowMs())));
  }

  /** Returns the number of records that a log had before the current entry. */
  long countBeforeEntry(PartitionId owner) {
    return countsBeforeEntry.getOrDefault(
        owner, find(owner).orElseThrow().ids().tail().recordCount());
  }

  /** Appends to the log of a partition, which must exist. */
  void append(PartitionId owner, List<IdRecord> records) throws IOException {
    countsBeforeEntry.put(owner, countBeforeEntry(owner));
    changes.beforeChange(owner);
    write(find(owner).orElseThrow(), records);
  }

  void appendKey(IdRecord key) throws IOException {
    if (keys().isEmpty()) {
      byOwner.put(keyOwner, create(keyOwner, KEYS_NAME, KEY_WINDOW_MS, 0));
    }
    write(keys().orElseThrow(), List.of(key));
  }

  private void write(OpenLog log, List<IdRecord> records) throws IOException {
    log.ids().append(records, (int) entry().term(), entry().appendTimeMs());
  }

  void expire() throws IOException {
    for (var owned : byOwner.entrySet()) {
      OpenLog log = owned.getValue();
      long sizeBytes = log.replica().sizeBytes();
      log.ids().expire(log.windowMs(), (int) entry().term(), entry().appendTimeMs());
      if (log.replica().sizeBytes() != sizeBytes && !owned.getKey().equals(keyOwner)) {
        changes.beforeChange(owned.getKey());
      }
    }
  }

  /** Stops using the log of a partition, and returns its hidden partition, which is still open. */
  Optional<PartitionReplica> remove(PartitionId owner) throws IOException {
    OpenLog log = byOwner.remove(owner);
    if (log == null) {
      return Optional.empty();
    }
    log.ids().close();
    return Optional.of(log.replica());
  }

  /** Takes a hidden partition of a checkpoint. Must precede {@link #restore}. */
  void addRestored(PartitionReplica replica) {
    restoring.add(replica);
  }

  @Override
  public Tag tag() {
    return Tag.ID_LOGS;
  }

  @Override
  public Supplier<byte[]> capture() {
    return capture(_ -> true);
  }

  private Supplier<byte[]> capture(Predicate<PartitionId> isIncluded) {
    Map<PartitionId, IdLog.Tail> tails = new HashMap<>();
    byOwner.forEach((owner, log) -> tails.put(owner, log.ids().tail()));
    tails.keySet().removeIf(isIncluded.negate());
    return () -> tails.isEmpty() ? new byte[0] : SECTION.encode(new Section(tails));
  }

  @Override
  public void restore(byte[] section) throws IOException {
    Map<PartitionId, IdLog.Tail> tails =
        section.length == 0 ? Map.of() : SECTION.decode(ByteBuffer.wrap(section)).tails();
    for (PartitionReplica replica : restoring) {
      PartitionId owner = complement(replica.id());
      IdLog.Tail tail = tails.get(owner);
      if (tail == null || tail.records().remaining() % IdRecord.BYTES != 0) {
        throw new CorruptEntryException("id log has no valid tail: partition=" + owner);
      }
      byOwner.put(owner, open(replica, tail));
    }
    restoring.clear();
  }

  /** The keys stay here, where a child looks them up. */
  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    return capture(moved::contains).get();
  }

  @Override
  public void dropPartition(PartitionId partition) {
    // The state machine calls remove, because it owns the directories.
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // An id outlives its event, so that a retry does not bring that back.
  }

  @Override
  public void erase(PartitionId partition, long[] offsets) {
    // A record holds no part of an event.
  }

  @Override
  public void reportUsage(UsageReport report) {
    // The heap of a log does not grow with its ids.
  }
}
