package io.ottla.cluster.backup.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.replication.api.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * An object with committed journal entries of the groups that one node leads. Immutable.
 *
 * <p>It is a sequence of entries, each with the number of its group, in the format that {@link
 * RecordCodecs} derives. The referencing restore point provides the checksum and the format level.
 *
 * @param ranges at most one for each group
 */
public record WalObject(
    @JsonProperty("object") ObjectRef object, @JsonProperty("ranges") List<Range> ranges) {
  private static final BinaryCodec<GroupEntry> CODEC = RecordCodecs.of(GroupEntry.class);

  private static final int RANGE_HEAP_BYTES = 48;

  /** Twice what a writer produces: it ends an object at 4 MiB, and an entry has at most 4 MiB. */
  static final int MAX_BYTES = 16 << 20;

  public WalObject {
    ranges = List.copyOf(ranges);
  }

  /** Estimates the heap for this record. */
  long heapBytes() {
    return object.heapBytes() + (long) RANGE_HEAP_BYTES * ranges.size();
  }

  /**
   * States that the object has all of a group's entries in {@code (afterIndex, lastIndex]}, except
   * those that are internal to Raft.
   */
  public record Range(
      @JsonProperty("group") int group,
      @JsonProperty("after_index") long afterIndex,
      @JsonProperty("last_index") long lastIndex,
      @JsonProperty("size_bytes") long sizeBytes) {}

  private record GroupEntry(int group, Entry entry) {}

  /** Receives the entries of each group in journal order. */
  @FunctionalInterface
  public interface EntryConsumer {
    void accept(int group, Entry entry) throws IOException;
  }

  /** Returns the bytes that represent an entry in an object. */
  public static byte[] encode(int group, Entry entry) {
    return CODEC.encode(new GroupEntry(group, entry));
  }

  void decode(byte[] bytes, EntryConsumer consumer) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    while (in.hasRemaining()) {
      GroupEntry next;
      try {
        next = CODEC.read(in);
      } catch (CorruptEntryException e) {
        throw new DamagedArchiveException(object.key(), "ends within an entry", e);
      }
      consumer.accept(next.group(), next.entry());
    }
  }
}
