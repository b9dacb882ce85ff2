package io.ottla.cluster.archive;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.replication.api.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * An object with committed journal entries of the groups that one node leads. Immutable.
 *
 * <pre>{@code
 * for each entry, big-endian:
 *   int group | long index | long term | long appendTimeMs | long wallTimeMs
 *   | int payloadBytes | payload
 * }</pre>
 *
 * The referencing restore point provides the checksum and the format level.
 *
 * @param ranges at most one for each group
 */
public record WalObject(
    @JsonProperty("object") ObjectRef object, @JsonProperty("ranges") List<Range> ranges) {
  private static final int HEADER_BYTES = 2 * Integer.BYTES + 4 * Long.BYTES;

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

  /** Receives the entries of each group in journal order. */
  @FunctionalInterface
  public interface EntryConsumer {
    void accept(int group, Entry entry) throws IOException;
  }

  /** Returns the bytes that represent an entry in an object. */
  public static byte[] encode(int group, Entry entry) {
    ByteBuffer payload = entry.payload().duplicate();
    return ByteBuffer.allocate(HEADER_BYTES + payload.remaining())
        .putInt(group)
        .putLong(entry.index())
        .putLong(entry.term())
        .putLong(entry.appendTimeMs())
        .putLong(entry.wallTimeMs())
        .putInt(payload.remaining())
        .put(payload)
        .array();
  }

  void decode(byte[] bytes, EntryConsumer consumer) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    while (in.remaining() >= HEADER_BYTES) {
      int group = in.getInt();
      long index = in.getLong();
      long term = in.getLong();
      long appendTimeMs = in.getLong();
      long wallTimeMs = in.getLong();
      int payloadBytes = in.getInt();
      if (payloadBytes < 0 || payloadBytes > in.remaining()) {
        throw new DamagedArchiveException(object.key(), "ends within an entry");
      }
      consumer.accept(
          group,
          new Entry(index, term, appendTimeMs, wallTimeMs, in.slice(in.position(), payloadBytes)));
      in.position(in.position() + payloadBytes);
    }
    if (in.hasRemaining()) {
      throw new DamagedArchiveException(object.key(), "ends within the header of an entry");
    }
  }
}
