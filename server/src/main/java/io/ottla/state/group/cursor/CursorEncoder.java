package io.ottla.state.group.cursor;

import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Incrementally encodes the cursors within a response: one before the first event and one after
 * each event. The output equals that of {@link Cursor#encode}, but in the plain format the fields
 * that do not change are serialized only once. Not thread-safe.
 */
public final class CursorEncoder {
  private final byte[] header;
  private final List<PartitionEntry> partitionEntries = new ArrayList<>();
  private final Map<TopicPartition, PartitionEntry> byPartition = new HashMap<>();
  private final ByteBuffer scratch;

  /** The current positions if the cursor uses the packed format, otherwise null. */
  private final @Nullable SortedMap<TopicPartition, Cursor.CursorPosition> packedPositions;

  private final Cursor initialCursor;

  /** A partition's entry in the cursor: a pre-encoded prefix followed by the next offset. */
  private static final class PartitionEntry {
    private final byte[] prefix;
    private long nextOffset;

    private PartitionEntry(byte[] prefix, long nextOffset) {
      this.prefix = prefix;
      this.nextOffset = nextOffset;
    }
  }

  /** Creates an encoder positioned at the given cursor. */
  public CursorEncoder(Cursor initialCursor) {
    this.initialCursor = initialCursor;
    this.packedPositions =
        PackedCursor.shouldPack(initialCursor) ? new TreeMap<>(initialCursor.positions()) : null;
    this.header = CursorFormat.encodeHeader(initialCursor);
    this.scratch = ByteBuffer.allocate(packedPositions == null ? buildEntries() : 0);
  }

  /**
   * Builds the partition entries in encoding order, and returns the cursor's maximum size in bytes
   * before base64 encoding.
   */
  private int buildEntries() {
    int sizeBytes = header.length + CursorFormat.CHECKSUM_BYTES;
    UUID topic = null;
    for (Map.Entry<TopicPartition, Cursor.CursorPosition> entry :
        initialCursor.positions().entrySet()) {
      TopicPartition partition = entry.getKey();
      boolean isNewTopic = !partition.topicId().equals(topic);
      topic = partition.topicId();
      byte[] prefix = CursorFormat.encodePartitionPrefix(initialCursor, partition, isNewTopic);
      PartitionEntry partitionEntry = new PartitionEntry(prefix, entry.getValue().nextOffset());
      partitionEntries.add(partitionEntry);
      byPartition.put(partition, partitionEntry);
      sizeBytes += prefix.length + CursorFormat.MAX_VARLONG_BYTES;
    }
    return sizeBytes;
  }

  /** Sets the next offset of a partition. Does nothing if the partition is not in the cursor. */
  public void moveTo(TopicPartition partition, long nextOffset) {
    if (packedPositions != null) {
      packedPositions.computeIfPresent(partition, (_, position) -> position.withOffset(nextOffset));
      return;
    }
    PartitionEntry partitionEntry = byPartition.get(partition);
    if (partitionEntry != null) {
      partitionEntry.nextOffset = nextOffset;
    }
  }

  /** Encodes the current cursor into a new array of ASCII bytes. */
  public byte[] encode() {
    if (packedPositions != null) {
      return PackedCursor.encode(initialCursor.withPositions(packedPositions));
    }
    scratch.clear();
    scratch.put(header);
    for (PartitionEntry partitionEntry : partitionEntries) {
      scratch.put(partitionEntry.prefix);
      CursorFormat.putVarlong(scratch, partitionEntry.nextOffset);
    }
    return CursorFormat.checksumAndEncode(scratch);
  }
}
