package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.github.benmanes.caffeine.cache.Interner;
import io.ottla.replication.api.Entry;
import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Holds the transaction parts that a data group must still deliver to other groups, and tracks the
 * last part that it has applied from each coordinator. Modified by the apply thread; any thread may
 * read it.
 *
 * <p>Invariant: an entry stays pending until its destination group has applied it. A group receives
 * a coordinator's entries in sequence order and skips duplicates, so each part is applied exactly
 * once.
 */
public final class TransactionOutbox {
  /** Lets the replicas in this process share their entries, which the memory budget relies on. */
  private static final Interner<OutboxEntry> ENTRIES = Interner.newWeakInterner();

  private final SortedMap<Integer, NavigableMap<PartSequence, OutboxEntry>> pendingByGroup =
      new TreeMap<>();
  private final SortedMap<Integer, PartSequence> lastAppliedByCoordinator = new TreeMap<>();
  private final UsageCounter usage;
  private PartSequence lastSequence = PartSequence.NONE;
  private long pendingBytes;
  private int forwardedCount;

  public TransactionOutbox(TransactionUsage usage) {
    this.usage = usage.outbox();
  }

  /**
   * The commands of a transaction that apply to one data group.
   *
   * @param owner the owner to which the part is charged while it is in an outbox
   * @param group the destination data group
   * @param groupCount the number of data groups in the cluster when the destination was chosen. A
   *     later split may have moved its partitions to a child group
   * @param commands the commands, encoded as the payload of a journal entry. The buffer is shared,
   *     so its position must not change
   */
  public record TransactionPart(
      @JsonProperty("owner") Owner owner,
      @JsonProperty("group") int group,
      @JsonProperty("group_count") int groupCount,
      @JsonProperty("commands") ByteBuffer commands) {
    /** The group count of a part that is not affected by splits. */
    public static final int ANY_GROUP_COUNT = Integer.MAX_VALUE;

    private static final int OVERHEAD_BYTES = 512;

    /** Returns an upper bound on the size of this part, both in a journal entry and on the heap. */
    public int sizeBytes() {
      return commands.remaining() + OVERHEAD_BYTES;
    }
  }

  /**
   * Orders outbox entries by their position in the coordinator's journal. Includes the term,
   * because an index can be reused after a recovery.
   *
   * @param ordinal the zero-based position among the parts enqueued by the same journal entry
   */
  public record PartSequence(
      @JsonProperty("term") long term,
      @JsonProperty("index") long index,
      @JsonProperty("ordinal") int ordinal)
      implements Comparable<PartSequence> {
    public static final PartSequence NONE = new PartSequence(-1, -1, 0);
    private static final Comparator<PartSequence> ORDER =
        Comparator.comparingLong(PartSequence::term)
            .thenComparingLong(PartSequence::index)
            .thenComparingInt(PartSequence::ordinal);

    @Override
    public int compareTo(PartSequence other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * A transaction part that awaits delivery.
   *
   * @param enqueuedAtMs the append time of the journal entry that enqueued the part
   * @param forwarded whether a parent group is forwarding the part to a child that took over
   *     partitions in a split
   */
  public record OutboxEntry(
      @JsonProperty("sequence") PartSequence sequence,
      @JsonProperty("enqueued_at_ms") long enqueuedAtMs,
      @JsonProperty("forwarded") boolean forwarded,
      @JsonProperty("part") TransactionPart part) {}

  /** The state of the outbox as stored in a checkpoint. */
  public record OutboxSnapshot(
      @JsonProperty("pending") List<OutboxEntry> pending,
      @JsonProperty("last_sequence") PartSequence lastSequence,
      @JsonProperty("last_applied_by_coordinator")
          SortedMap<Integer, PartSequence> lastAppliedByCoordinator) {}

  /** Returns the limit that enqueueing all the parts would exceed, if any. Has no side effects. */
  public Optional<LimitExceeded> checkLimit(List<TransactionPart> parts, StateLimits limits) {
    SortedMap<String, Long> growthByOwner = new TreeMap<>();
    parts.forEach(
        part -> growthByOwner.merge(part.owner().id(), (long) part.sizeBytes(), Long::sum));
    long used = usage.used();
    for (Map.Entry<String, Long> growth : growthByOwner.entrySet()) {
      String owner = growth.getKey();
      Optional<LimitExceeded> exceeded =
          limits.check(
              StateKind.TRANSACTION_OUTBOX, owner, usage.heldBy(owner), used, growth.getValue());
      if (exceeded.isPresent()) {
        return exceeded;
      }
      used += growth.getValue();
    }
    return Optional.empty();
  }

  /**
   * Enqueues a part for delivery to its destination group.
   *
   * @param journalEntry the journal entry being applied, which determines the sequence and the
   *     enqueue time
   * @param forwarded whether the part is being forwarded to a child group after a split
   */
  public synchronized void enqueue(TransactionPart part, Entry journalEntry, boolean forwarded) {
    lastSequence =
        new PartSequence(
            journalEntry.term(),
            journalEntry.index(),
            lastSequence.index() == journalEntry.index() ? lastSequence.ordinal() + 1 : 0);
    add(new OutboxEntry(lastSequence, journalEntry.appendTimeMs(), forwarded, part));
  }

  private void add(OutboxEntry added) {
    OutboxEntry entry = ENTRIES.intern(added);
    pendingByGroup
        .computeIfAbsent(entry.part().group(), _ -> new TreeMap<>())
        .put(entry.sequence(), entry);
    updateTotals(entry, 1);
  }

  private void updateTotals(OutboxEntry entry, int sign) {
    pendingBytes += (long) sign * entry.part().sizeBytes();
    usage.add(entry.part().owner().id(), (long) sign * entry.part().sizeBytes());
    forwardedCount += entry.forwarded() ? sign : 0;
  }

  /** Removes the entries that a group has applied, up to and including {@code upTo}. */
  public synchronized void acknowledge(int group, PartSequence upTo) {
    pendingByGroup.computeIfPresent(
        group,
        (_, entries) -> {
          entries.headMap(upTo, true).values().forEach(entry -> updateTotals(entry, -1));
          entries.headMap(upTo, true).clear();
          return entries.isEmpty() ? null : entries;
        });
  }

  /**
   * Records that this group is about to apply a part from the given coordinator.
   *
   * @return false if the part is a duplicate and must be skipped
   */
  public synchronized boolean markApplied(int coordinatorGroup, PartSequence sequence) {
    boolean isNew =
        sequence.compareTo(
                lastAppliedByCoordinator.getOrDefault(coordinatorGroup, PartSequence.NONE))
            > 0;
    if (isNew) {
      lastAppliedByCoordinator.put(coordinatorGroup, sequence);
    }
    return isNew;
  }

  /**
   * Returns the oldest entries pending for a group whose sequence is greater than {@code after}.
   * Their total size is at most {@code maxBytes}, except that the first entry is returned
   * regardless of its size.
   */
  public synchronized List<OutboxEntry> pendingFor(int group, PartSequence after, int maxBytes) {
    List<OutboxEntry> entries = new ArrayList<>();
    int sizeBytes = 0;
    for (OutboxEntry entry :
        pendingByGroup
            .getOrDefault(group, Collections.emptyNavigableMap())
            .tailMap(after, false)
            .values()) {
      sizeBytes += entry.part().sizeBytes();
      if (sizeBytes > maxBytes && !entries.isEmpty()) {
        break;
      }
      entries.add(entry);
    }
    return entries;
  }

  /** Returns the sequence of the newest pending entry for each destination group. */
  public synchronized Map<Integer, PartSequence> lastPendingSequences() {
    Map<Integer, PartSequence> sequences = new HashMap<>();
    pendingByGroup.forEach((group, entries) -> sequences.put(group, entries.lastKey()));
    return sequences;
  }

  /** Returns the destination groups of the pending entries that match. */
  public Set<Integer> destinationsOf(Predicate<OutboxEntry> filter) {
    return snapshot().pending().stream()
        .filter(filter)
        .map(entry -> entry.part().group())
        .collect(Collectors.toSet());
  }

  /** Returns whether a child group has yet to apply a part that this group forwarded to it. */
  public synchronized boolean hasPendingForwards() {
    return forwardedCount > 0;
  }

  /** Returns the sequence of the newest entry, pending or not, or {@link PartSequence#NONE}. */
  public synchronized PartSequence lastSequence() {
    return lastSequence;
  }

  public synchronized long pendingBytes() {
    return pendingBytes;
  }

  /** Returns the enqueue time of the oldest pending entry, or empty if the outbox is empty. */
  public synchronized OptionalLong oldestEnqueuedAtMs() {
    return pendingByGroup.values().stream()
        .mapToLong(entries -> entries.firstEntry().getValue().enqueuedAtMs())
        .min();
  }

  public synchronized OutboxSnapshot snapshot() {
    return new OutboxSnapshot(
        pendingByGroup.values().stream().flatMap(entries -> entries.values().stream()).toList(),
        lastSequence,
        new TreeMap<>(lastAppliedByCoordinator));
  }

  /** Loads a snapshot into this outbox, which must be empty. */
  public synchronized void restore(OutboxSnapshot snapshot) {
    snapshot.pending().forEach(this::add);
    lastSequence = snapshot.lastSequence();
    lastAppliedByCoordinator.putAll(snapshot.lastAppliedByCoordinator());
  }
}
