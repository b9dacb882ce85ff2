package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;

import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.StandardCodecs;
import io.ottla.state.queue.QueueResult.ClearKeyResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.Scan.QueueMatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The scan positions of a {@link QueueTable}. It applies {@link Scan} commands, and tells the
 * leader what to scan next. The public methods are thread-safe; the others require the table's
 * lock.
 *
 * <p>Queues that keep up with a partition are <em>attached</em>: they share one position, so an
 * event costs nothing for a queue that it does not match. A queue that is new, has a new filter,
 * has no space for a match or has left a scan early is <em>detached</em>. It has its own position
 * until it has caught up.
 *
 * <h2>Invariant</h2>
 *
 * A position passes an event only by a scan that evaluated the current filter of each queue at that
 * position. A scan therefore names the revision that the leader saw. It does not affect a queue
 * that has detached or got new rules since, nor the shared position if a queue has attached since.
 * Otherwise positions only advance, so a late or repeated scan has no gap before it.
 *
 * <h2>Checkpoint format</h2>
 *
 * <pre>{@code
 * int count | count × (key | long nextOffset, revision, lastAttachRevision)
 * | int count | count × (key | QueueScan)
 * }</pre>
 */
public final class ScanTable {
  /** The maximum number of queues in a {@link Plan} that need a scan of their own. */
  private static final int MAX_REQUESTS = 1000;

  /** Redriven events that are further apart than this many offsets are scanned separately. */
  private static final int MAX_RESCAN_GAP = 1000;

  private static final int MAX_RESCAN_RANGES = 1000;

  /** A full queue resumes once it has space for this many events, or for a quarter more. */
  private static final int RESUME_EVENTS = 128;

  /** Full queues are checked again when the limit divided by this value has been freed. */
  private static final int RECHECK_DIVISOR = 64;

  private final Object lock;
  private final NavigableMap<QueueKey, QueueState> states;
  private final QueueMemory memory;
  private final ScheduleTable schedules;

  /** An entry lasts as long as its partition, so that no revision is reused. */
  private final SortedMap<QueueKey, PartitionScan> partitions;

  /** The scanned queues that have changed since {@link #takeChanged}. */
  private Set<QueueKey> changed = new LinkedHashSet<>();

  /** The least space that scans have had since the full queues were last checked. */
  private long lowestFreeBytes;

  /**
   * What the leader needs to know to scan for a queue.
   *
   * @param owner the fingerprint of the queue's owner
   * @param rules ordered by key also for a fair queue, since that needs the keys too
   */
  public record ScannedQueue(long sourceId, long owner, ScanRules rules) {
    private static ScannedQueue of(QueueScan queue) {
      return new ScannedQueue(
          queue.sourceId,
          queue.state.owner,
          new ScanRules(queue.rules.filter(), queue.keys != null));
    }
  }

  /**
   * A queue's need for a scan of its own.
   *
   * @param endOffset the exclusive end of the offsets to scan
   * @param maxMatches the number of matches for which the queue has space, apart from those that
   *     lengthen a {@link BacklogRun}
   */
  public record Request(
      ScannedQueue queue,
      long fromOffset,
      long endOffset,
      long maxMatches,
      Set<Long> keysWithBacklog) {}

  /**
   * What the leader is to scan in a partition.
   *
   * @param queueCount at least the number of scanned queues, and at most twice that
   * @param newlyAttached the attached queues that the caller does not know
   * @param sharedOffset the replicated position of the attached queues
   * @param resumeOffset where the scan for the attached queues continues
   * @param detached detached queues, beginning with the one whose turn it is
   * @param rescan a queue that has redriven events, or a new filter for its pending ones
   * @param refill a queue whose keys need further jobs from its backlog
   */
  public record Plan(
      long revision,
      int queueCount,
      int attachedCount,
      List<ScannedQueue> newlyAttached,
      long sharedOffset,
      long resumeOffset,
      List<Request> detached,
      Optional<Request> rescan,
      Optional<Refill.Request> refill) {}

  /** Offsets in which the leader found no match for any queue that was attached at a revision. */
  public record ScanProgress(long revision, long fromOffset, long endOffset) {
    /** Returns the command that replicates this progress. */
    public Scan toCommand() {
      return new Scan(revision, Scan.Scope.SHARED, fromOffset, endOffset, List.of());
    }
  }

  ScanTable(
      Object lock,
      NavigableMap<QueueKey, QueueState> states,
      QueueMemory memory,
      ScheduleTable schedules) {
    this.schedules = schedules;
    this.lock = lock;
    this.states = states;
    this.memory = memory;
    this.partitions = new TreeMap<>(states.comparator());
  }

  /** Returns the partitions that have had scanned queues, as keys with the source id 0. */
  public List<QueueKey> partitions() {
    synchronized (lock) {
      return List.copyOf(partitions.keySet());
    }
  }

  /**
   * Plans the next scans of a partition. Successive calls give the detached queues turns.
   *
   * @param partitionKey a key with the source id 0
   * @param knownRevision the revision of the caller's previous plan, or 0
   * @param endOffset the last stable offset
   * @return empty if the partition has never had a scanned queue
   */
  public Optional<Plan> plan(QueueKey partitionKey, long knownRevision, long endOffset) {
    synchronized (lock) {
      return Optional.ofNullable(partitions.get(partitionKey))
          .map(partition -> plan(partition, knownRevision, endOffset));
    }
  }

  private Plan plan(PartitionScan partition, long knownRevision, long endOffset) {
    List<ScannedQueue> newlyAttached =
        partition.attached.tailMap(knownRevision, false).values().stream()
            .map(ScannedQueue::of)
            .toList();
    List<Request> detached = new ArrayList<>();
    Request rescan = null;
    for (QueueScan queue : selectRunnable(partition, endOffset)) {
      if (!queue.needsRescan()) {
        if (detached.isEmpty()) {
          partition.runnable.addLast(queue);
        }
        long space = memory.eventsToScan(queue);
        detached.add(
            new Request(
                ScannedQueue.of(queue),
                queue.nextOffset(),
                endOffset,
                space,
                queue.keysWithBacklog()));
      } else if (rescan == null) {
        partition.runnable.addLast(queue);
        rescan = rescanRequest(queue);
      }
    }
    return new Plan(
        partition.revision,
        partition.attached.size() + partition.runnable.size() + partition.full.size(),
        partition.attached.size(),
        newlyAttached,
        partition.nextOffset,
        partition.resumeOffset(),
        detached,
        Optional.ofNullable(rescan),
        nextRefill(partition));
  }

  private Optional<Refill.Request> nextRefill(PartitionScan partition) {
    for (int remaining = partition.refilling.size(); remaining > 0; remaining--) {
      QueueScan queue = partition.refilling.removeFirst();
      if (queue.keys != null && queue.equals(find(queue.key()))) {
        Optional<Refill.Request> request =
            queue.keys.backlog().nextRequest(memory.shareOf(queue.key(), queue.state));
        scheduleRefill(queue);
        if (request.isPresent()) {
          return request;
        }
      }
    }
    return Optional.empty();
  }

  private static void scheduleRefill(QueueScan queue) {
    if (queue.keys != null
        && queue.keys.backlog().mayNeedRefill
        && queue.backlog().eventCount() > 0) {
      queue.partition.refilling.add(queue);
    }
  }

  /** Returns the first queues for which a scan would have an effect. */
  private List<QueueScan> selectRunnable(PartitionScan partition, long endOffset) {
    List<QueueScan> selected = new ArrayList<>();
    var candidates = partition.runnable.iterator();
    while (candidates.hasNext() && selected.size() < MAX_REQUESTS) {
      QueueScan queue = candidates.next();
      if (!queue.needsOwnScan()) {
        candidates.remove();
      } else if (!hasSpace(queue)) {
        candidates.remove();
        partition.full.add(queue);
      } else if (queue.needsRescan()
          || queue.nextOffset() < endOffset
          || (queue.nextOffset() == endOffset && partition.canAttach())) {
        selected.add(queue);
      }
    }
    return selected;
  }

  private boolean hasSpace(QueueScan queue) {
    return queue.recheck.isRunning()
        || memory.eventsToScan(queue) >= Math.clamp(queue.readAheadEvents() / 4, 1, RESUME_EVENTS);
  }

  private static Request rescanRequest(QueueScan queue) {
    List<DeliveryRange> ranges =
        queue.recheck.isRunning()
            ? queue.recheck.nextJobs(MAX_RESCAN_RANGES)
            : queue.state.requeued.within(0, NEVER, MAX_RESCAN_RANGES);
    long endOffset = ranges.getFirst().end();
    for (DeliveryRange range : ranges) {
      if (range.first() - endOffset <= MAX_RESCAN_GAP) {
        endOffset = range.end();
      }
    }
    // The matches include events between the ranges, which need no space.
    return new Request(
        ScannedQueue.of(queue), ranges.getFirst().first(), endOffset, NEVER, Set.of());
  }

  /** Returns whether a queue is open in a partition and shares its position. */
  public boolean isAttached(QueueKey key) {
    synchronized (lock) {
      QueueScan queue = find(key);
      return queue != null && queue.isAttached;
    }
  }

  /**
   * Records, only on this replica, that a shared scan has reached an offset without any match.
   *
   * @param revision the revision of the scan's plan
   */
  public void markExamined(QueueKey partitionKey, long revision, long endOffset) {
    synchronized (lock) {
      PartitionScan partition = partitions.get(partitionKey);
      if (partition != null && partition.lastAttachRevision <= revision) {
        partition.examinedOffset = endOffset;
      }
    }
  }

  /**
   * Returns what {@link #markExamined} has recorded beyond the replicated position, if anything.
   */
  public Optional<ScanProgress> unreplicatedProgress(QueueKey partitionKey) {
    synchronized (lock) {
      return Optional.ofNullable(partitions.get(partitionKey))
          .filter(partition -> partition.examinedOffset > partition.nextOffset)
          .map(partition ->
              new ScanProgress(partition.revision, partition.nextOffset, partition.examinedOffset));
    }
  }

  /**
   * Returns the scanned queues that may have gained events to deliver or space to scan since the
   * previous call. The apply thread calls this after each entry.
   */
  public Set<QueueKey> takeChanged() {
    synchronized (lock) {
      lowestFreeBytes = Math.min(lowestFreeBytes, memory.freeSharedBytes());
      if (memory.freeSharedBytes() - lowestFreeBytes > memory.limitBytes / RECHECK_DIVISOR) {
        recheckFull();
      }
      if (changed.isEmpty()) {
        return Set.of();
      }
      Set<QueueKey> keys = changed;
      changed = new LinkedHashSet<>();
      return keys;
    }
  }

  /** Resumes the full queues for which other queues, or a higher limit, have made space. */
  void recheckFull() {
    lowestFreeBytes = memory.freeSharedBytes();
    for (PartitionScan partition : partitions.values()) {
      for (QueueScan queue : partition.full.stream().filter(this::hasSpace).toList()) {
        onChange(queue.state);
      }
    }
  }

  /** Reschedules a queue after its state has changed. */
  void onChange(QueueState state) {
    QueueScan queue = state.scan;
    if (queue == null) {
      return;
    }
    changed.add(queue.key());
    scheduleRefill(queue);
    if (!queue.needsOwnScan()) {
      queue.partition.unschedule(queue);
    } else if (hasSpace(queue)) {
      queue.partition.full.remove(queue);
      queue.partition.runnable.add(queue);
    } else {
      queue.partition.runnable.remove(queue);
      queue.partition.full.add(queue);
    }
  }

  private @Nullable QueueScan find(QueueKey key) {
    QueueState state = states.get(key);
    return state == null ? null : state.scan;
  }

  /**
   * Sets the rules of a state that {@link QueueMemory} does not count at the moment. The queue
   * detaches even if they are unchanged, so that the leader learns of a new owner.
   */
  void setRules(QueueKey key, QueueState state, ScanRules rules, DueIndex index) {
    QueueScan queue = state.scan;
    boolean needsScan = rules.needsScan() || state.throttle.rules.isFair();
    if (queue == null && !needsScan) {
      return;
    }
    boolean isNewFilter = !state.scanRules().filter().equals(rules.filter());
    if (queue == null) {
      queue = new QueueScan(state, partitionOf(key), key.sourceId(), rules);
      state.requeued.addAll(state.cursor.takeAllSkipped(index));
      state.scan = queue;
    }
    queue.rules = rules;
    queue.onRulesChanged();
    if (isNewFilter && !state.isLegacy) {
      queue.recheck.start();
    }
    queue.partition.detach(queue);
    if (!needsScan) {
      queue.partition.unschedule(queue);
      state.requeued.addAll(queue.delayed.within(index, 0, NEVER, Integer.MAX_VALUE));
      state.scan = null;
      state.applyRescheduled(index);
    }
    state.unblock();
  }

  /** Returns the shared state of a key's partition, and creates it if necessary. */
  PartitionScan partitionOf(QueueKey key) {
    return partitions.computeIfAbsent(
        key.withSource(0), _ -> new PartitionScan(key.topicId(), key.partition(), memory.clockMs));
  }

  /** Forgets a queue whose state is about to be deleted. */
  void remove(QueueKey key) {
    QueueScan queue = find(key);
    if (queue != null) {
      queue.partition.detach(queue);
      queue.partition.unschedule(queue);
    }
  }

  void apply(QueueKey partitionKey, Scan scan, long nowMs) {
    PartitionScan partition = partitions.get(partitionKey);
    if (partition == null) {
      return;
    }
    boolean isShared =
        scan.scope() == Scan.Scope.SHARED && partition.lastAttachRevision <= scan.revision();
    List<QueueScan> updated = new ArrayList<>();
    for (QueueMatches found : scan.queues()) {
      QueueScan queue = find(partitionKey.withSource(found.sourceId()));
      if (queue != null
          && queue.revision <= scan.revision()
          && (isShared || !queue.isAttached || scan.scope() == Scan.Scope.RESCAN)) {
        applyTo(queue, scan, found, nowMs);
        updated.add(queue);
      }
    }
    if (isShared && (partition.attached.isEmpty() || partition.nextOffset < scan.endOffset())) {
      partition.nextOffset = scan.endOffset();
    }
    for (QueueScan queue : updated) {
      if (isShared && !queue.isAttached && queue.nextOffset() == partition.nextOffset) {
        partition.attach(queue);
      }
      onChange(queue.state);
    }
    memory.enforceLimit();
  }

  private void applyTo(QueueScan queue, Scan scan, QueueMatches found, long nowMs) {
    QueueMemory.Share share = memory.shareOf(queue.key(), queue.state);
    long maxEvents = memory.admissibleEvents(queue);
    int count = (int) Math.min(maxEvents, found.matches().size());
    boolean setsAside =
        memory.setsDelayedAside(queue, share, count) && schedules.hasSpaceForDelayedJobs(count);
    DueIndex index = schedules.indexOf(queue.key());
    var admission = new QueueScan.Admission(maxEvents, share, setsAside, index, nowMs);
    memory.release(queue.key(), queue.state);
    queue.recheck.endIfComplete();
    if (queue.recheck.isRunning()) {
      queue.recheck.apply(scan.fromOffset(), found, nowMs);
    } else if (scan.scope() == Scan.Scope.RESCAN) {
      long backlogBefore = queue.backlog().eventCount();
      queue.applyRescan(scan.fromOffset(), found, admission);
      if (queue.backlog().eventCount() > backlogBefore) {
        queue.partition.detach(queue); // A refill in progress would pass over the new jobs.
      }
      if (queue.isAttached) {
        queue.delayed.requeueDue(index, share.requeuedBytes(), nowMs);
      }
    } else {
      queue.applyScan(found, admission);
      if (queue.isAttached && queue.nextOffset() < scan.endOffset()) {
        queue.partition.detach(queue);
      }
      queue.delayed.requeueDue(index, share.requeuedBytes(), nowMs);
    }
    queue.unblock();
    memory.charge(queue.key(), queue.state);
  }

  void apply(QueueKey partitionKey, Refill refill, long nowMs) {
    QueueScan queue = find(partitionKey.withSource(refill.sourceId()));
    if (queue != null && queue.revision <= refill.revision()) {
      memory.release(queue.key(), queue.state);
      queue.applyRefill(refill, nowMs);
      queue.unblock();
      memory.charge(queue.key(), queue.state);
      memory.enforceLimit();
      onChange(queue.state);
    }
  }

  /** Applies a {@link QueueCommand.ClearKey}. Returns empty if the queue is not open. */
  Optional<QueueResult> clearKey(QueueKey key, long keyHash, long endOffset, long nowMs) {
    QueueScan queue = find(key);
    if (queue == null) {
      return Optional.empty();
    }
    boolean hasSpareMemory = memory.excessBytes() < 0;
    memory.release(key, queue.state);
    long count = queue.clearKey(keyHash, endOffset, hasSpareMemory, nowMs);
    memory.charge(key, queue.state);
    memory.enforceLimit();
    onChange(queue.state);
    return Optional.of(new ClearKeyResult(count, queue.isCleared(keyHash, endOffset)));
  }

  /** Advances the shared position, after the partition's queues have been trimmed. */
  void trim(QueueKey partitionKey, long startOffset) {
    PartitionScan partition = partitions.get(partitionKey);
    if (partition != null) {
      partition.nextOffset = Math.max(partition.nextOffset, startOffset);
    }
  }

  /** Makes the scans in progress ineffective, because they may have read erased records. */
  void invalidateScans(QueueKey partitionKey) {
    PartitionScan partition = partitions.get(partitionKey);
    if (partition != null) {
      partition.lastAttachRevision = ++partition.revision;
      for (QueueState state : partitionKey.statesInPartition(states).values()) {
        if (state.scan != null && !state.scan.isAttached) {
          partition.detach(state.scan);
        }
      }
    }
  }

  void drop(QueueKey partitionKey) {
    partitions.remove(partitionKey);
  }

  void transferTo(ScanTable child, Predicate<QueueKey> isTransferred) {
    for (QueueKey key : partitions.keySet().stream().filter(isTransferred).toList()) {
      child.partitions.put(key, partitions.remove(key));
    }
  }

  boolean isEmpty() {
    return partitions.isEmpty();
  }

  void writeTo(BinaryWriter out) {
    out.putInt(partitions.size());
    for (var entry : partitions.entrySet()) {
      QueueCodec.KEY.write(entry.getKey(), out);
      out.putLong(entry.getValue().nextOffset);
      out.putLong(entry.getValue().revision);
      out.putLong(entry.getValue().lastAttachRevision);
    }
    List<QueueScan> queues =
        states.values().stream().map(state -> state.scan).filter(Objects::nonNull).toList();
    out.putInt(queues.size());
    for (QueueScan queue : queues) {
      QueueCodec.KEY.write(queue.key(), out);
      queue.writeTo(out);
    }
  }

  /** Reads the rest of a checkpoint whose queue states have been loaded. */
  void readFrom(ByteBuffer in) throws IOException {

    for (int remaining = StandardCodecs.readCount(in, QueueState.EMPTY_BYTES);
        remaining > 0;
        remaining--) {
      QueueKey key = QueueCodec.KEY.read(in);
      PartitionScan partition = new PartitionScan(key.topicId(), key.partition(), memory.clockMs);
      partition.nextOffset = in.getLong();
      partition.revision = in.getLong();
      partition.lastAttachRevision = in.getLong();
      partitions.put(key, partition);
    }
    for (int remaining = StandardCodecs.readCount(in, QueueState.EMPTY_BYTES);
        remaining > 0;
        remaining--) {
      QueueKey key = QueueCodec.KEY.read(in);
      QueueState state = Objects.requireNonNull(states.get(key));
      PartitionScan partition = Objects.requireNonNull(partitions.get(key.withSource(0)));
      QueueScan queue = QueueScan.readFrom(in, state, partition, key.sourceId());
      memory.release(key, state);
      state.scan = queue;
      memory.charge(key, state);
      if (queue.isAttached) {
        partition.attached.put(queue.revision, queue);
      }
      if (queue.needsOwnScan()) {
        partition.runnable.add(queue);
      }
      scheduleRefill(queue);
    }
  }
}
