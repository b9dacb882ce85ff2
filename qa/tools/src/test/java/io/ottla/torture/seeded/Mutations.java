package io.ottla.torture.seeded;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.queue.QueueView;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongUnaryOperator;

/**
 * Implements the seeded bugs. Called from the advice that is inlined into server classes. Mutations
 * on which replicas must agree are deterministic.
 */
public final class Mutations {
  static final String FIRED_MESSAGE = "seeded bug fired";
  static final String RESPONSE_DROPPED_MESSAGE = "seeded fault dropped a response";

  private static final long TEN_YEARS_MS = 315_360_000_000L;

  private static final int CRC_POSITION = 17;
  private static final Random RANDOM = new Random(1);
  private static final AtomicBoolean HAS_FIRED = new AtomicBoolean();
  private static final ThreadLocal<Boolean> IN_DUPLICATE_APPEND =
      ThreadLocal.withInitial(() -> false);

  private Mutations() {}

  /** Records that the bug took effect, and prints {@link #FIRED_MESSAGE} the first time. */
  public static void markFired() {
    if (HAS_FIRED.compareAndSet(false, true)) {
      System.out.println(FIRED_MESSAGE);
    }
  }

  /** Records that the bug took effect, and returns whether this is the first time. */
  public static boolean fireOnce() {
    boolean first = !HAS_FIRED.get();
    markFired();
    return first;
  }

  /** Configures Ratis to treat entries as durable before they are fsynced. */
  public static void enableUnsafeFlush(Object settings) {
    try {
      settings
          .getClass()
          .getMethod("set", String.class, String.class)
          .invoke(settings, "raft.server.log.unsafe-flush.enabled", "true");
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
    markFired();
  }

  /** Replaces a file without fsyncing the file or its directory. */
  public static void writeWithoutFsync(Object target, Path path, byte[] bytes) throws IOException {
    Disk disk = (Disk) target;
    Path tempFile = path.resolveSibling(path.getFileName() + ".tmp");
    disk.delete(tempFile);
    try (DiskFile file = disk.open(tempFile, Disk.OpenMode.CREATE)) {
      file.write(ByteBuffer.wrap(bytes), 0);
    }
    disk.rename(tempFile, path);
    markFired();
  }

  /**
   * Selects about one in {@code oneIn} batches of user topics. The choice depends on the batch's
   * CRC, so it is the same on all replicas.
   */
  public static boolean shouldMutateBatch(ByteBuffer batch, Path directory, int oneIn) {
    boolean selected =
        !directory.toString().contains("__consumer_offsets")
            && Math.floorMod(batch.getInt(batch.position() + CRC_POSITION), oneIn) == 0;
    if (selected) {
      markFired();
    }
    return selected;
  }

  /** Selects the queue partitions that have a dead letter. */
  public static boolean shouldStall(Object view) {
    boolean selected = ((QueueView) view).countJobsBelow(Long.MAX_VALUE).dead() > 0;
    if (selected) {
      markFired();
    }
    return selected;
  }

  /** Returns true with probability {@code 1 / oneIn}. */
  public static boolean chance(int oneIn) {
    return RANDOM.nextInt(oneIn) == 0;
  }

  /**
   * Selects one in 50 responses at random, and prints {@link #RESPONSE_DROPPED_MESSAGE} for each.
   */
  public static boolean shouldDropResponse() {
    boolean drop = chance(50);
    if (drop) {
      System.out.println(RESPONSE_DROPPED_MESSAGE);
    }
    return drop;
  }

  /** Appends about one in five batches a second time. */
  public static void appendAgain(Object target, ByteBuffer batch, int epoch, long time)
      throws IOException {
    PartitionLog log = (PartitionLog) target;
    if (!IN_DUPLICATE_APPEND.get() && shouldMutateBatch(batch, log.directory(), 5)) {
      IN_DUPLICATE_APPEND.set(true);
      try {
        log.append(batch, epoch, time);
      } finally {
        IN_DUPLICATE_APPEND.set(false);
      }
    }
  }

  /** Flips one bit in a run of identical letters, which is the padding of a workload event. */
  public static void flipBit(ByteBuffer batch) {
    for (int i = batch.limit() - 1; i > 70; i--) {
      byte letter = batch.get(i);
      if (letter >= 'a'
          && letter <= 'p'
          && batch.get(i - 1) == letter
          && batch.get(i - 2) == letter) {
        batch.put(i - 1, (byte) (letter ^ 1));
        markFired();
        return;
      }
    }
  }

  /** Selects, at random, half of the reads that start just before the end of a user topic's log. */
  public static boolean shouldReadStale(Object target, long offset) {
    PartitionLog log = (PartitionLog) target;
    boolean stale =
        !log.directory().toString().contains("__consumer_offsets")
            && offset < log.endOffset()
            && offset > log.endOffset() - 50
            && chance(2);
    if (stale) {
      markFired();
    }
    return stale;
  }

  /** Replaces the results of about one in four successful appends with errors. */
  public static List<CommandResult> asNotAppended(List<CommandResult> results) {
    if (!chance(4) || !(results.getFirst() instanceof CommandResult.Appended)) {
      return results;
    }
    markFired();
    return results.stream().<CommandResult>map(_ -> CommandResult.NO_SUCH_PARTITION).toList();
  }

  /** Completes a failed append as if it had succeeded, with an arbitrary offset. */
  public static boolean completeAsAppended(Object pending) {
    try {
      Method complete = pending.getClass().getDeclaredMethod("complete", CommandResult.class);
      complete.setAccessible(true);
      complete.invoke(pending, new CommandResult.Appended(3));
      markFired();
      return true;
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the records that are not offset commits. */
  public static List<GroupTable.KeyValue> withoutCommits(List<GroupTable.KeyValue> records) {
    List<GroupTable.KeyValue> remaining = new ArrayList<>();
    for (GroupTable.KeyValue record : records) {
      boolean isCommit =
          record.key() != null
              && StandardCharsets.UTF_8
                  .decode(record.key().duplicate())
                  .toString()
                  .contains("\"offset\"");
      if (isCommit) {
        markFired();
      } else {
        remaining.add(record);
      }
    }
    return remaining;
  }

  public static long lowerOffset(long offset) {
    markFired();
    return Math.max(0, offset - 3);
  }

  /**
   * Commits a cursor that was rejected because another member owns the partition, as if the
   * ownership check were missing.
   */
  public static Optional<?> commitWithoutOwnership(
      Optional<?> error, Object draft, Cursor cursor, Object topics, Object bounds, long nowMs) {
    if (error.isEmpty() || !error.get().getClass().getSimpleName().equals("NotAssigned")) {
      return error;
    }
    TreeMap<TopicPartition, GroupRequest.OffsetToCommit> targets = new TreeMap<>();
    try {
      Method findById = topics.getClass().getMethod("findById", UUID.class);
      findById.setAccessible(true);
      for (var entry : cursor.positions().entrySet()) {
        Optional<?> topic = (Optional<?>) findById.invoke(topics, entry.getKey().topicId());
        Method name = topic.orElseThrow().getClass().getMethod("name");
        name.setAccessible(true);
        String topicName = name.invoke(topic.get()).toString();
        long nextOffset = entry.getValue().nextOffset();
        targets.put(entry.getKey(), new GroupRequest.OffsetToCommit(topicName, nextOffset, ""));
      }
      Method commit =
          Arrays.stream(Class.forName("io.ottla.state.group.OffsetCommits").getDeclaredMethods())
              .filter(method -> method.getName().equals("commitIfHigher"))
              .findFirst()
              .orElseThrow(() -> new NoSuchMethodException("OffsetCommits.commitIfHigher"));
      commit.setAccessible(true);
      commit.invoke(null, draft, targets, bounds, nowMs);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
    markFired();
    return Optional.empty();
  }

  /** Adds ten years to every age that the given function returns. */
  public static LongUnaryOperator inflateAge(LongUnaryOperator ageMs) {
    markFired();
    return timeMs -> ageMs.applyAsLong(timeMs) + TEN_YEARS_MS;
  }

  /** Adds partition 0 to every non-empty assignment. */
  public static List<PollResult.NamedPartition> withPartitionZero(
      List<PollResult.NamedPartition> assignment) {
    if (assignment.isEmpty()) {
      return assignment;
    }
    var partitionZero = new PollResult.NamedPartition(assignment.getFirst().topic(), 0);
    if (assignment.contains(partitionZero)) {
      return assignment;
    }
    List<PollResult.NamedPartition> extended = new ArrayList<>(assignment);
    extended.addFirst(partitionZero);
    markFired();
    return extended;
  }

  /** Removes the second record from some batches. */
  public static List<StoredRecord> dropRecord(List<StoredRecord> records) {
    if (records.size() < 3 || records.getFirst().offset() % 3 != 0) {
      return records;
    }
    markFired();
    List<StoredRecord> remaining = new ArrayList<>(records);
    remaining.remove(1);
    return remaining;
  }

  /** Repeats the first record of some batches. */
  public static List<StoredRecord> duplicateRecord(List<StoredRecord> records) {
    if (records.size() < 3 || records.getFirst().offset() % 3 != 0) {
      return records;
    }
    markFired();
    List<StoredRecord> extended = new ArrayList<>(records);
    extended.add(1, records.getFirst());
    return extended;
  }

  public static <T extends Collection<?>> boolean shouldDropHeaders(long offset, T headers) {
    return !headers.isEmpty() && shouldMutateRecord(offset);
  }

  /** Returns whether to drop a record's key. Only keys generated by the workload are dropped. */
  public static boolean shouldDropKey(long offset, ByteBuffer key) {
    return key != null
        && key.remaining() > 1
        && key.get(key.position()) == 'k'
        && shouldMutateRecord(offset);
  }

  /** Selects every eleventh offset. */
  public static boolean shouldMutateRecord(long offset) {
    boolean selected = offset % 11 == 0;
    if (selected) {
      markFired();
    }
    return selected;
  }
}
