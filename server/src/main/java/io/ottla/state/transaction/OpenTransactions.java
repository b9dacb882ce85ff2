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
 * Kafka's transactions that have written to a data group, and the fences of those that have ended.
 * The apply thread changes it; any thread may read it.
 *
 * <p>Always true: a producer has at most one transaction open here, and nothing is written under a
 * number whose end has come. A group joins a transaction before the first write, so that end does
 * come.
 */
public final class OpenTransactions {
  private static final int FENCE_BYTES = 100;

  private final SortedMap<Long, OpenTransaction> open = new TreeMap<>();
  private final SortedMap<Long, Fence> fences = new TreeMap<>();
  private long heldBytes;

  /**
   * A group's share of an open transaction.
   *
   * @param groups the size of the group's last split before the first write. Children of later
   *     splits have inherited the transaction
   */
  public record OpenTransaction(
      @JsonProperty("producer") ProducerKey producer,
      @JsonProperty("number") long number,
      @JsonProperty("groups") int groups,
      @JsonProperty("writes") List<FirstWrite> writes,
      @JsonProperty("held") List<HeldOffsets> held) {
    public OpenTransaction with(FirstWrite write) {
      return new OpenTransaction(
          producer,
          number,
          groups,
          Stream.concat(writes.stream(), Stream.of(write)).toList(),
          held);
    }

    public OpenTransaction with(HeldOffsets offsets) {
      return new OpenTransaction(
          producer,
          number,
          groups,
          writes,
          Stream.concat(held.stream().filter(older -> !offsets.replaces(older)), Stream.of(offsets))
              .toList());
    }
  }

  /** The offset at which a transaction begins in a partition. */
  public record FirstWrite(
      @JsonProperty("topicId") UUID topicId,
      @JsonProperty("partition") int partition,
      @JsonProperty("offset") long offset) {}

  /**
   * Commits of a consumer group, as the payload of an entry that appends them to {@code
   * __consumer_offsets}.
   */
  public record HeldOffsets(
      @JsonProperty("group") String group,
      @JsonProperty("partitions") SortedSet<TopicPartition> partitions,
      @JsonProperty("commands") ByteBuffer commands) {
    private boolean replaces(HeldOffsets older) {
      return group.equals(older.group) && partitions.containsAll(older.partitions);
    }
  }

  /** The last number of a producer that has ended here, and the entry time of that. */
  public record Fence(@JsonProperty("number") long number, @JsonProperty("sinceMs") long sinceMs) {}

  public record SavedOpen(
      @JsonProperty("open") List<OpenTransaction> open,
      @JsonProperty("fences") SortedMap<Long, Fence> fences) {}

  /**
   * Returns whether a write under this number may be applied. It has to wait while the end of the
   * transaction before is on its way.
   */
  public synchronized TransactionResult judge(long producerId, long number) {
    Fence fence = fences.get(producerId);
    if (fence != null && number <= fence.number()) {
      return TransactionResult.FENCED;
    }
    return of(producerId).filter(one -> one.number() != number).isPresent()
        ? TransactionResult.BUSY
        : TransactionResult.DONE;
  }

  public synchronized Optional<OpenTransaction> of(long producerId) {
    return Optional.ofNullable(open.get(producerId));
  }

  public synchronized void put(OpenTransaction one) {
    heldBytes += heldBytes(one) - heldBytes(open.put(one.producer().producerId(), one));
  }

  /** Closes exactly this number, and sets the fence. */
  public synchronized void end(long producerId, long number, long nowMs) {
    fences.merge(
        producerId, new Fence(number, nowMs), (old, now) -> old.number() > number ? old : now);
    if (of(producerId).filter(one -> one.number() == number).isPresent()) {
      heldBytes -= heldBytes(open.remove(producerId));
    }
  }

  private static long heldBytes(@Nullable OpenTransaction one) {
    return one == null
        ? 0
        : one.held().stream().mapToLong(offsets -> offsets.commands().remaining()).sum();
  }

  public synchronized List<OpenTransaction> all() {
    return List.copyOf(open.values());
  }

  /** Returns the partitions for which commits of a consumer group are held. */
  public Set<TopicPartition> heldFor(String group) {
    return all().stream()
        .flatMap(one -> one.held().stream())
        .filter(offsets -> offsets.group().equals(group))
        .flatMap(offsets -> offsets.partitions().stream())
        .collect(Collectors.toSet());
  }

  public synchronized void forgetIdle(long beforeMs) {
    fences.values().removeIf(fence -> fence.sinceMs() < beforeMs);
  }

  public synchronized long heapBytes() {
    return heldBytes + (long) fences.size() * FENCE_BYTES;
  }

  public synchronized SavedOpen save() {
    return new SavedOpen(all(), new TreeMap<>(fences));
  }

  public synchronized void restore(SavedOpen saved) {
    saved.open().forEach(this::put);
    fences.putAll(saved.fences());
  }
}
