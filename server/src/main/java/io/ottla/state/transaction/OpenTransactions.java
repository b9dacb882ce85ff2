package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the open Kafka transactions that have written to a data group. Modified by the apply
 * thread; any thread may read it.
 *
 * <p>Invariant: a producer has at most one open transaction in this group, and no write is accepted
 * for a transaction after its end has been applied. A group is registered as a participant before
 * the first write, so it always receives that end.
 */
public final class OpenTransactions {
  private static final int TRANSACTION_BYTES = 400;
  private static final int WRITE_BYTES = 200;
  private static final int PENDING_COMMIT_BYTES = 800;
  private static final int PENDING_PARTITION_BYTES = 100;

  private final SortedMap<Long, OpenTransaction> open = new TreeMap<>();

  /**
   * The producers that have pending offsets, by consumer group. Every poll and commit looks here.
   */
  private final Map<String, SortedSet<Long>> producersByGroup = new HashMap<>();

  private final TransactionUsage usage;
  private final TransactionFences fences;

  public OpenTransactions(TransactionUsage usage, TransactionFences fences) {
    this.usage = usage;
    this.fences = fences;
  }

  /**
   * The state of an open transaction in this data group.
   *
   * @param owner the owner of the first write, to which the transaction is charged
   * @param groupCount the cluster's data group count after this group's latest split, as of the
   *     first write. Children created by later splits inherit the transaction
   */
  public record OpenTransaction(
      @JsonProperty("owner") Owner owner,
      @JsonProperty("producer") ProducerKey producer,
      @JsonProperty("transaction_number") long transactionNumber,
      @JsonProperty("group_count") int groupCount,
      @JsonProperty("writes") List<FirstWrite> writes,
      @JsonProperty("pending_offsets") List<PendingOffsets> pendingOffsets) {
    public OpenTransaction with(FirstWrite write) {
      return new OpenTransaction(
          owner,
          producer,
          transactionNumber,
          groupCount,
          Stream.concat(writes.stream(), Stream.of(write)).toList(),
          pendingOffsets);
    }

    private OpenTransaction withPendingOffsets(List<PendingOffsets> offsets) {
      return new OpenTransaction(owner, producer, transactionNumber, groupCount, writes, offsets);
    }

    public OpenTransaction with(PendingOffsets offsets) {
      return new OpenTransaction(
          owner,
          producer,
          transactionNumber,
          groupCount,
          writes,
          Stream.concat(
                  pendingOffsets.stream().filter(older -> !offsets.supersedes(older)),
                  Stream.of(offsets))
              .toList());
    }
  }

  /** The offset at which a transaction begins in a partition. */
  public record FirstWrite(
      @JsonProperty("topic_id") UUID topicId,
      @JsonProperty("partition") int partition,
      @JsonProperty("offset") long offset) {}

  /**
   * A consumer group's offset commits that take effect only if the transaction commits.
   *
   * @param partitions the partitions in which no newer commit has superseded them
   * @param commands the entry payload that appends them to {@code __consumer_offsets}
   * @param stagedIndex the journal index at which they were stored, which orders them among the
   *     commits of other transactions; 0 until then
   */
  public record PendingOffsets(
      @JsonProperty("group") String group,
      @JsonProperty("partitions") SortedSet<TopicPartition> partitions,
      @JsonProperty("commands") ByteBuffer commands,
      @JsonProperty("staged_index") long stagedIndex) {

    /** Creates offset commits that have not been stored yet. */
    public PendingOffsets(String group, SortedSet<TopicPartition> partitions, ByteBuffer commands) {
      this(group, partitions, commands, 0);
    }

    public PendingOffsets withStagedIndex(long index) {
      return new PendingOffsets(group, partitions, commands, index);
    }

    private PendingOffsets without(Set<TopicPartition> superseded) {
      SortedSet<TopicPartition> remaining = new TreeSet<>(partitions);
      remaining.removeAll(superseded);
      return new PendingOffsets(group, remaining, commands, stagedIndex);
    }

    private long heapBytes() {
      return PENDING_COMMIT_BYTES
          + commands.remaining()
          + (long) PENDING_PARTITION_BYTES * partitions.size();
    }

    private boolean supersedes(PendingOffsets older) {
      return group.equals(older.group) && partitions.containsAll(older.partitions);
    }
  }

  /**
   * Checks whether a write for the given transaction may be applied.
   *
   * @return {@code FENCED} if the transaction has ended, {@code BUSY} if the end of the producer's
   *     previous transaction or a required confirmation has not arrived yet, otherwise {@code DONE}
   */
  public synchronized TransactionResult checkWrite(long producerId, long transactionNumber) {
    if (fences.isFenced(producerId, transactionNumber)) {
      return TransactionResult.FENCED;
    }
    if (needsConfirmation(producerId, transactionNumber)) {
      return TransactionResult.BUSY;
    }
    return find(producerId)
            .filter(transaction -> transaction.transactionNumber() != transactionNumber)
            .isPresent()
        ? TransactionResult.BUSY
        : TransactionResult.DONE;
  }

  /**
   * Returns whether the transaction cannot write until its coordinator confirms that it is open.
   */
  public synchronized boolean needsConfirmation(long producerId, long transactionNumber) {
    return !open.containsKey(producerId) && fences.mayHaveEvicted(producerId, transactionNumber);
  }

  /** Returns the producer's open transaction, if any. */
  public synchronized Optional<OpenTransaction> find(long producerId) {
    return Optional.ofNullable(open.get(producerId));
  }

  /**
   * Adds or replaces the producer's open transaction, unless that would exceed a limit.
   *
   * @return the limit that would be exceeded, or empty on success
   */
  public synchronized Optional<LimitExceeded> tryPut(
      OpenTransaction transaction, StateLimits limits) {
    OpenTransaction before = open.get(transaction.producer().producerId());
    String owner = transaction.owner().id();
    long openGrowth = openBytes(transaction) - openBytes(before);
    long pendingGrowth = pendingOffsetBytes(transaction) - pendingOffsetBytes(before);
    Optional<LimitExceeded> exceeded =
        usage
            .open()
            .check(limits, owner, openGrowth)
            .or(() -> usage.pendingOffsets().check(limits, owner, pendingGrowth));
    if (exceeded.isEmpty()) {
      put(transaction);
    }
    return exceeded;
  }

  private void put(OpenTransaction transaction) {
    long producerId = transaction.producer().producerId();
    remove(producerId);
    open.put(producerId, transaction);
    charge(transaction, 1);
    for (PendingOffsets offsets : transaction.pendingOffsets()) {
      producersByGroup.computeIfAbsent(offsets.group(), _ -> new TreeSet<>()).add(producerId);
    }
  }

  /** Removes the producer's open transaction, which the caller must then fence. */
  public synchronized void remove(long producerId) {
    OpenTransaction removed = open.remove(producerId);
    if (removed == null) {
      return;
    }
    charge(removed, -1);
    for (PendingOffsets offsets : removed.pendingOffsets()) {
      producersByGroup.computeIfPresent(
          offsets.group(),
          (_, producers) -> {
            producers.remove(producerId);
            return producers.isEmpty() ? null : producers;
          });
    }
  }

  private synchronized List<OpenTransaction> withPendingOffsetsOf(String group) {
    SortedSet<Long> producers = producersByGroup.get(group);
    return producers == null ? List.of() : producers.stream().map(id -> open.get(id)).toList();
  }

  private void charge(OpenTransaction transaction, int sign) {
    usage.open().add(transaction.owner().id(), sign * openBytes(transaction));
    usage.pendingOffsets().add(transaction.owner().id(), sign * pendingOffsetBytes(transaction));
  }

  private static long openBytes(@Nullable OpenTransaction transaction) {
    return transaction == null
        ? 0
        : TRANSACTION_BYTES + (long) WRITE_BYTES * transaction.writes().size();
  }

  private static long pendingOffsetBytes(@Nullable OpenTransaction transaction) {
    return transaction == null
        ? 0
        : transaction.pendingOffsets().stream().mapToLong(PendingOffsets::heapBytes).sum();
  }

  public synchronized List<OpenTransaction> all() {
    return List.copyOf(open.values());
  }

  /**
   * Returns the partitions for which a consumer group has offset commits pending in an open
   * transaction.
   */
  public Set<TopicPartition> partitionsWithPendingOffsets(String group) {
    return withPendingOffsetsOf(group).stream()
        .flatMap(transaction -> transaction.pendingOffsets().stream())
        .filter(offsets -> offsets.group().equals(group))
        .flatMap(offsets -> offsets.partitions().stream())
        .collect(Collectors.toSet());
  }

  /**
   * Discards the pending offset commits that a newer commit has superseded. As in Kafka, commits
   * are ordered by when they were stored, and not by when their transactions end.
   *
   * @param beforeIndex only offsets that were staged below this journal index are discarded
   */
  public synchronized void supersedeOffsets(
      String group, Set<TopicPartition> partitions, long beforeIndex) {
    Predicate<PendingOffsets> isOlder =
        offsets -> offsets.group().equals(group) && offsets.stagedIndex() < beforeIndex;
    for (OpenTransaction transaction : withPendingOffsetsOf(group)) {
      if (transaction.pendingOffsets().stream().anyMatch(isOlder)) {
        put(
            transaction.withPendingOffsets(
                transaction.pendingOffsets().stream()
                    .map(offsets -> isOlder.test(offsets) ? offsets.without(partitions) : offsets)
                    .toList()));
      }
    }
  }

  /** Loads the output of {@link #all} into this instance, which must be empty. */
  public synchronized void restore(List<OpenTransaction> snapshot) {
    snapshot.forEach(this::put);
  }
}
