package io.ottla.state.webhook;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.webhook.AttemptQuery.AttemptPage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The attempt logs of the webhooks in one data group replica.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>No log is empty, and the logs together are within the limit.
 *   <li>Eviction removes the oldest attempt of the largest log of the largest owner. An owner that
 *       uses at most an equal share therefore loses nothing to the others.
 *   <li>The order of eviction depends only on checkpointed state.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Thread-safe; modified only by the apply thread. All fields are guarded by {@code this}.
 */
public final class AttemptTable {
  private static final BinaryCodec<List<AttemptLog>> LOGS =
      RecordCodecs.listOf(AttemptLog.class, 4 * HeapLimit.MAP_ENTRY_BYTES);
  private static final Comparator<QueueKey> KEY_ORDER =
      Comparator.comparing(QueueKey::topicId)
          .thenComparingInt(QueueKey::partition)
          .thenComparingLong(QueueKey::sourceId);
  private static final Comparator<AttemptLog> SIZE_ORDER =
      Comparator.comparingLong(AttemptLog::heapBytes).thenComparing(AttemptLog::key, KEY_ORDER);

  private final LongSupplier limitBytes;
  private final NavigableMap<QueueKey, AttemptLog> logs = new TreeMap<>(KEY_ORDER);
  private final Map<Long, OwnerLogs> owners = new HashMap<>();
  private final NavigableSet<OwnerLogs> ownersBySize =
      new TreeSet<>(
          Comparator.<OwnerLogs>comparingLong(owner -> owner.heapBytes)
              .thenComparingLong(owner -> owner.fingerprint));
  private long heapBytes;

  private static final class OwnerLogs {
    final long fingerprint;
    final NavigableSet<AttemptLog> bySize = new TreeSet<>(SIZE_ORDER);
    long heapBytes;

    OwnerLogs(long fingerprint) {
      this.fingerprint = fingerprint;
    }
  }

  /**
   * Creates an empty table.
   *
   * @param limitBytes provides the replicated limit on its heap usage, without blocking
   */
  public AttemptTable(LongSupplier limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Adds an attempt unless the log already contains it, and evicts others if necessary.
   *
   * @param owner the fingerprint of the webhook's owner
   */
  public synchronized void add(QueueKey key, long owner, LoggedAttempt attempt) {
    AttemptLog log = logs.get(key);
    put(new AttemptLog(key, owner, log == null ? new byte[0] : log.bytes()).plus(attempt));
    enforceLimit();
  }

  /** Evicts attempts until the table is within its limit. */
  public synchronized void enforceLimit() {
    while (heapBytes > limitBytes.getAsLong()) {
      put(ownersBySize.last().bySize.last().withoutOldest());
    }
  }

  private void put(AttemptLog log) {
    remove(log.key());
    if (log.bytes().length > 0) {
      logs.put(log.key(), log);
      OwnerLogs owner = owners.computeIfAbsent(log.owner(), OwnerLogs::new);
      owner.bySize.add(log);
      resize(owner, log.heapBytes());
    }
  }

  /** Removes a log, if it exists. */
  public synchronized void remove(QueueKey key) {
    AttemptLog log = logs.remove(key);
    if (log != null) {
      OwnerLogs owner = Objects.requireNonNull(owners.get(log.owner()));
      owner.bySize.remove(log);
      resize(owner, -log.heapBytes());
    }
  }

  private void resize(OwnerLogs owner, long changeBytes) {
    ownersBySize.remove(owner);
    owner.heapBytes += changeBytes;
    heapBytes += changeBytes;
    if (owner.heapBytes > 0) {
      ownersBySize.add(owner);
    } else {
      owners.remove(owner.fingerprint);
    }
  }

  /** Runs a query on the logs with these keys. It does not delay the apply thread. */
  public AttemptPage query(List<QueueKey> keys, AttemptQuery query) {
    AttemptPage page = AttemptPage.EMPTY;
    for (AttemptLog log : find(keys)) {
      page = query.include(page, log);
    }
    return page;
  }

  private synchronized List<AttemptLog> find(List<QueueKey> keys) {
    return keys.stream().map(logs::get).filter(Objects::nonNull).toList();
  }

  /** Removes the attempts of deleted events, because a response may quote its event. */
  public synchronized void trim(UUID topicId, int partition, long startOffset) {
    logsOf(topicId, partition).forEach(log -> put(log.without(offset -> offset < startOffset)));
  }

  /** Removes the attempts of erased events, whose offsets must be ascending. */
  public synchronized void erase(UUID topicId, int partition, long[] offsets) {
    logsOf(topicId, partition)
        .forEach(log -> put(log.without(offset -> Arrays.binarySearch(offsets, offset) >= 0)));
  }

  /** Removes the logs of a deleted partition. */
  public synchronized void drop(UUID topicId, int partition) {
    logsOf(topicId, partition).forEach(log -> remove(log.key()));
  }

  private List<AttemptLog> logsOf(UUID topicId, int partition) {
    QueueKey first = new QueueKey(topicId, partition, Long.MIN_VALUE);
    QueueKey last = new QueueKey(topicId, partition, Long.MAX_VALUE);
    return List.copyOf(logs.subMap(first, true, last, true).values());
  }

  /** Removes the matching logs, and returns them as a serialized table for a child group. */
  public synchronized byte[] splitOff(Predicate<QueueKey> isTransferred) {
    List<AttemptLog> transferred =
        logs.values().stream().filter(log -> isTransferred.test(log.key())).toList();
    transferred.forEach(log -> remove(log.key()));
    return serialize(transferred);
  }

  /** Adds the heap usage of each webhook's subscriptions to a report. */
  public synchronized void reportUsage(UsageReport report) {
    for (AttemptLog log : logs.values()) {
      report.add(StateKind.WEBHOOK_ATTEMPTS, Long.toString(log.key().sourceId()), log.heapBytes());
    }
  }

  /** Takes a snapshot, and returns its serializer. An empty table has no bytes. */
  public synchronized Supplier<byte[]> capture() {
    List<AttemptLog> snapshot = List.copyOf(logs.values());
    return () -> serialize(snapshot);
  }

  private static byte[] serialize(List<AttemptLog> snapshot) {
    return snapshot.isEmpty() ? new byte[0] : LOGS.encode(snapshot);
  }

  /**
   * Loads a serialized table into this one, which must be empty.
   *
   * @throws IOException if the bytes are malformed
   */
  public synchronized void load(byte[] bytes) throws IOException {
    if (bytes.length > 0) {
      LOGS.decode(ByteBuffer.wrap(bytes)).forEach(this::put);
    }
  }
}
