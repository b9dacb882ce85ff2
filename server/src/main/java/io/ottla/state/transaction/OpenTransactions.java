package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the open Kafka transactions that have written to a data group, and fences those that have
 * ended. Modified by the apply thread; any thread may read it.
 *
 * <p>Invariant: a producer has at most one open transaction in this group, and no write is accepted
 * for a transaction after its end has been applied. A group is registered as a participant before
 * the first write, so it always receives that end.
 */
public final class OpenTransactions {
  private static final int FENCE_BYTES = 100;

  private final SortedMap<Long, OpenTransaction> open = new TreeMap<>();
  private final SortedMap<Long, Fence> fences = new TreeMap<>();
  private long pendingOffsetBytes;

  /**
   * The state of an open transaction in this data group.
   *
   * @param groupCount the cluster's data group count after this group's latest split, as of the
   *     first write. Children created by later splits inherit the transaction
   */
  public record OpenTransaction(
      @JsonProperty("producer") ProducerKey producer,
      @JsonProperty("number") long transactionNumber,
      @JsonProperty("groups") int groupCount,
      @JsonProperty("writes") List<FirstWrite> writes,
      @JsonProperty("held") List<PendingOffsets> pendingOffsets) {
    public OpenTransaction with(FirstWrite write) {
      return new OpenTransaction(
          producer,
          transactionNumber,
          groupCount,
          Stream.concat(writes.stream(), Stream.of(write)).toList(),
          pendingOffsets);
    }

    public OpenTransaction with(PendingOffsets offsets) {
      return new OpenTransaction(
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
      @JsonProperty("topicId") UUID topicId,
      @JsonProperty("partition") int partition,
      @JsonProperty("offset") long offset) {}

  /**
   * A consumer group's offset commits that take effect only if the transaction commits.
   *
   * @param commands the entry payload that appends them to {@code __consumer_offsets}
   */
  public record PendingOffsets(
      @JsonProperty("group") String group,
      @JsonProperty("partitions") SortedSet<TopicPartition> partitions,
      @JsonProperty("commands") ByteBuffer commands) {
    private boolean supersedes(PendingOffsets older) {
      return group.equals(older.group) && partitions.containsAll(older.partitions);
    }
  }

  /**
   * Rejects late writes for a producer's completed transactions.
   *
   * @param transactionNumber the highest transaction number that has ended in this group
   * @param endedAtMs the append time of the entry that ended it
   */
  public record Fence(
      @JsonProperty("number") long transactionNumber, @JsonProperty("sinceMs") long endedAtMs) {}

  /** The open transactions and fences as stored in a checkpoint. */
  public record OpenTransactionsSnapshot(
      @JsonProperty("open") List<OpenTransaction> open,
      @JsonProperty("fences") SortedMap<Long, Fence> fences) {}

  /**
   * Checks whether a write for the given transaction may be applied.
   *
   * @return {@code FENCED} if the transaction has ended, {@code BUSY} if the end of the producer's
   *     previous transaction has not arrived yet, otherwise {@code DONE}
   */
  public synchronized TransactionResult checkWrite(long producerId, long transactionNumber) {
    Fence fence = fences.get(producerId);
    if (fence != null && transactionNumber <= fence.transactionNumber()) {
      return TransactionResult.FENCED;
    }
    return find(producerId)
            .filter(transaction -> transaction.transactionNumber() != transactionNumber)
            .isPresent()
        ? TransactionResult.BUSY
        : TransactionResult.DONE;
  }

  /** Returns the producer's open transaction, if any. */
  public synchronized Optional<OpenTransaction> find(long producerId) {
    return Optional.ofNullable(open.get(producerId));
  }

  /** Adds or replaces the producer's open transaction. */
  public synchronized void put(OpenTransaction transaction) {
    pendingOffsetBytes +=
        pendingOffsetBytes(transaction)
            - pendingOffsetBytes(open.put(transaction.producer().producerId(), transaction));
  }

  /**
   * Fences the given transaction, and removes it if it is open. An open transaction with a
   * different number is not removed.
   */
  public synchronized void end(long producerId, long transactionNumber, long nowMs) {
    fences.merge(
        producerId,
        new Fence(transactionNumber, nowMs),
        (existing, updated) ->
            existing.transactionNumber() > transactionNumber ? existing : updated);
    if (find(producerId)
        .filter(transaction -> transaction.transactionNumber() == transactionNumber)
        .isPresent()) {
      pendingOffsetBytes -= pendingOffsetBytes(open.remove(producerId));
    }
  }

  private static long pendingOffsetBytes(@Nullable OpenTransaction transaction) {
    return transaction == null
        ? 0
        : transaction.pendingOffsets().stream()
            .mapToLong(offsets -> offsets.commands().remaining())
            .sum();
  }

  public synchronized List<OpenTransaction> all() {
    return List.copyOf(open.values());
  }

  /**
   * Returns the partitions for which a consumer group has offset commits pending in an open
   * transaction.
   */
  public Set<TopicPartition> partitionsWithPendingOffsets(String group) {
    return all().stream()
        .flatMap(transaction -> transaction.pendingOffsets().stream())
        .filter(offsets -> offsets.group().equals(group))
        .flatMap(offsets -> offsets.partitions().stream())
        .collect(Collectors.toSet());
  }

  /** Removes the fences of transactions that ended before {@code beforeMs}. */
  public synchronized void expireFences(long beforeMs) {
    fences.values().removeIf(fence -> fence.endedAtMs() < beforeMs);
  }

  public synchronized long heapBytes() {
    return pendingOffsetBytes + (long) fences.size() * FENCE_BYTES;
  }

  public synchronized OpenTransactionsSnapshot snapshot() {
    return new OpenTransactionsSnapshot(all(), new TreeMap<>(fences));
  }

  public synchronized void restore(OpenTransactionsSnapshot snapshot) {
    snapshot.open().forEach(this::put);
    fences.putAll(snapshot.fences());
  }
}
