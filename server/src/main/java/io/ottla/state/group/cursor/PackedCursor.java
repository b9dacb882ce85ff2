package io.ottla.state.group.cursor;

import io.ottla.state.group.cursor.Cursor.CursorPosition;
import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The compact encoding for cursors with many partitions, which must still fit in an HTTP request
 * line. Stateless.
 *
 * <pre>{@code
 * byte version = 4 | varint idBytes, member id in UTF-8 | varlong groupCreatedAtMs
 * varint topics
 * topics × (16 bytes topic id | varint bytes, bitmap of the partitions, partition 0 first)
 * topics × (epochs, next offsets, leader epochs + 1) | zero padding to a byte boundary
 * int crc32c of all preceding bytes
 * }</pre>
 *
 * <p>Each list of epochs or offsets is compressed with {@link RiceCodec}, and the bytes are encoded
 * as base64url without padding. A cursor with more than 2,000 partitions uses version 2, which
 * omits the leader epochs.
 */
final class PackedCursor {
  static final byte VERSION = 4;
  static final byte VERSION_WITHOUT_LEADER_EPOCHS = 2;

  /**
   * The minimum partition count for packing. Smaller cursors are short in either format, and the
   * plain format is faster.
   */
  private static final int MIN_PARTITIONS = 64;

  /** The maximum partition count at which the leader epochs still fit in a request line. */
  private static final int MAX_PARTITIONS_WITH_LEADER_EPOCHS = 2_000;

  private PackedCursor() {}

  /** Returns whether the cursor has enough partitions to use this format. */
  static boolean shouldPack(Cursor cursor) {
    return cursor.positions().size() >= MIN_PARTITIONS;
  }

  static byte[] encode(Cursor cursor) {
    Map<UUID, BitSet> partitions = new LinkedHashMap<>();
    Map<UUID, List<CursorPosition>> positions = new LinkedHashMap<>();
    cursor
        .positions()
        .forEach((partition, position) -> {
          UUID topic = partition.topicId();
          partitions.computeIfAbsent(topic, _ -> new BitSet()).set(partition.partition());
          positions.computeIfAbsent(topic, _ -> new ArrayList<>()).add(position);
        });
    boolean hasLeaderEpochs = cursor.positions().size() <= MAX_PARTITIONS_WITH_LEADER_EPOCHS;
    byte[] header =
        CursorFormat.encodeHeader(
            cursor, hasLeaderEpochs ? VERSION : VERSION_WITHOUT_LEADER_EPOCHS);
    BitWriter writer = new BitWriter();
    for (List<CursorPosition> topicPositions : positions.values()) {
      RiceCodec.write(writer, topicPositions.stream().mapToLong(CursorPosition::epoch).toArray());
      RiceCodec.write(
          writer, topicPositions.stream().mapToLong(CursorPosition::nextOffset).toArray());
      if (hasLeaderEpochs) {
        RiceCodec.write(
            writer, topicPositions.stream().mapToLong(p -> p.leaderEpoch() + 1L).toArray());
      }
    }
    byte[] packedPositions = writer.toBytes();
    int sizeBytes = header.length + packedPositions.length + CursorFormat.CHECKSUM_BYTES;
    for (BitSet bitmap : partitions.values()) {
      sizeBytes +=
          2 * Long.BYTES + CursorFormat.MAX_VARLONG_BYTES + bitmap.length() / Byte.SIZE + 1;
    }
    ByteBuffer out = ByteBuffer.allocate(sizeBytes).put(header);
    partitions.forEach((topic, bitmap) -> {
      out.putLong(topic.getMostSignificantBits()).putLong(topic.getLeastSignificantBits());
      byte[] bits = bitmap.toByteArray();
      CursorFormat.putVarlong(out, bits.length);
      out.put(bits);
    });
    return CursorFormat.checksumAndEncode(out.put(packedPositions));
  }

  /**
   * Decodes the bytes between the version and the checksum.
   *
   * @throws IllegalArgumentException if the bytes are malformed
   * @throws java.nio.BufferUnderflowException if the bytes are truncated
   */
  static Cursor read(ByteBuffer in, boolean hasLeaderEpochs) {
    byte[] memberIdBytes = new byte[CursorFormat.readCount(in)];
    in.get(memberIdBytes);
    long createdAtMs = CursorFormat.readVarlong(in);
    Map<UUID, BitSet> partitions = new LinkedHashMap<>();
    for (int topics = CursorFormat.readCount(in); topics > 0; topics--) {
      UUID topic = new UUID(in.getLong(), in.getLong());
      byte[] bits = new byte[CursorFormat.readCount(in)];
      in.get(bits);
      if (partitions.put(topic, BitSet.valueOf(bits)) != null) {
        throw new IllegalArgumentException("duplicate topic in cursor: topic=" + topic);
      }
    }
    SortedMap<TopicPartition, CursorPosition> positions = new TreeMap<>();
    BitReader reader = new BitReader(in);
    partitions.forEach(
        (topic, bitmap) -> positions.putAll(readPositions(reader, topic, bitmap, hasLeaderEpochs)));
    if (in.hasRemaining()) {
      throw new IllegalArgumentException("trailing bytes in cursor");
    }
    return new Cursor(new String(memberIdBytes, StandardCharsets.UTF_8), createdAtMs, positions);
  }

  private static SortedMap<TopicPartition, CursorPosition> readPositions(
      BitReader reader, UUID topic, BitSet partitions, boolean hasLeaderEpochs) {
    int count = partitions.cardinality();
    long[] epochs = RiceCodec.read(reader, count);
    long[] nextOffsets = RiceCodec.read(reader, count);
    long[] leaderEpochs = hasLeaderEpochs ? RiceCodec.read(reader, count) : new long[count];
    SortedMap<TopicPartition, CursorPosition> positions = new TreeMap<>();
    int i = 0;
    for (int partition : partitions.stream().toArray()) {
      positions.put(
          new TopicPartition(topic, partition),
          new CursorPosition(
              toIntEpoch(epochs[i]), nextOffsets[i], toIntEpoch(leaderEpochs[i]) - 1));
      i++;
    }
    return positions;
  }

  private static int toIntEpoch(long epoch) {
    if (epoch > Integer.MAX_VALUE) {
      throw new IllegalArgumentException("epoch=" + epoch);
    }
    return (int) epoch;
  }
}
