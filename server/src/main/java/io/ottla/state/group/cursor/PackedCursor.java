package io.ottla.state.group.cursor;

import io.ottla.state.group.cursor.Cursor.Place;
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
 * The text form of a cursor with many partitions, which must fit a request's first line.
 *
 * <pre>{@code
 * byte version = 4 | varint idBytes, member id in UTF-8 | varlong groupCreatedAtMs | varint topics
 * topics × (16 bytes topic id | varint bytes, a bit per partition that is there, partition 0 first)
 * topics × (epochs, next offsets, leader epochs + 1), each a NumberSeries; zeros up to a whole byte
 * int crc32c of everything before
 * }</pre>
 *
 * in base64url without padding. A cursor with more than 2,000 partitions has version 2, which has
 * no leader epochs. Stateless.
 */
final class PackedCursor {
  static final byte VERSION = 4;
  static final byte VERSION_WITHOUT_LEADER_EPOCHS = 2;

  /**
   * The number of partitions from which a cursor is packed. A smaller cursor is short in both
   * forms, and the plain form is faster.
   */
  private static final int LEAST_PARTITIONS = 64;

  /** The number of partitions up to which there is room for leader epochs in a first line. */
  private static final int MOST_WITH_LEADER_EPOCHS = 2_000;

  private PackedCursor() {}

  /** Returns whether the cursor has so many partitions that it should be packed. */
  static boolean isWorthwhile(Cursor cursor) {
    return cursor.places().size() >= LEAST_PARTITIONS;
  }

  static byte[] text(Cursor cursor) {
    Map<UUID, BitSet> partitions = new LinkedHashMap<>();
    Map<UUID, List<Place>> places = new LinkedHashMap<>();
    cursor
        .places()
        .forEach(
            (partition, place) -> {
              UUID topic = partition.topicId();
              partitions.computeIfAbsent(topic, _ -> new BitSet()).set(partition.partition());
              places.computeIfAbsent(topic, _ -> new ArrayList<>()).add(place);
            });
    boolean hasLeaderEpochs = cursor.places().size() <= MOST_WITH_LEADER_EPOCHS;
    byte[] head =
        CursorFormat.head(cursor, hasLeaderEpochs ? VERSION : VERSION_WITHOUT_LEADER_EPOCHS);
    BitWriter series = new BitWriter();
    for (List<Place> ofTopic : places.values()) {
      NumberSeries.write(series, ofTopic.stream().mapToLong(Place::epoch).toArray());
      NumberSeries.write(series, ofTopic.stream().mapToLong(Place::nextOffset).toArray());
      if (hasLeaderEpochs) {
        NumberSeries.write(series, ofTopic.stream().mapToLong(p -> p.leaderEpoch() + 1L).toArray());
      }
    }
    byte[] numbers = series.toBytes();
    int sizeBytes = head.length + numbers.length + CursorFormat.TAIL_BYTES;
    for (BitSet ofTopic : partitions.values()) {
      sizeBytes +=
          2 * Long.BYTES + CursorFormat.LONGEST_VARLONG_BYTES + ofTopic.length() / Byte.SIZE + 1;
    }
    ByteBuffer out = ByteBuffer.allocate(sizeBytes).put(head);
    partitions.forEach(
        (topic, ofTopic) -> {
          out.putLong(topic.getMostSignificantBits()).putLong(topic.getLeastSignificantBits());
          byte[] bits = ofTopic.toByteArray();
          CursorFormat.putVarlong(out, bits.length);
          out.put(bits);
        });
    return CursorFormat.seal(out.put(numbers));
  }

  /**
   * Reads the bytes between the version and the checksum.
   *
   * @throws IllegalArgumentException when the bytes are not a cursor
   * @throws java.nio.BufferUnderflowException when the bytes end too early
   */
  static Cursor read(ByteBuffer in, boolean hasLeaderEpochs) {
    byte[] id = new byte[CursorFormat.count(in)];
    in.get(id);
    long createdAtMs = CursorFormat.varlong(in);
    Map<UUID, BitSet> partitions = new LinkedHashMap<>();
    for (int topics = CursorFormat.count(in); topics > 0; topics--) {
      UUID topic = new UUID(in.getLong(), in.getLong());
      byte[] bits = new byte[CursorFormat.count(in)];
      in.get(bits);
      if (partitions.put(topic, BitSet.valueOf(bits)) != null) {
        throw new IllegalArgumentException("given twice: topic=" + topic);
      }
    }
    SortedMap<TopicPartition, Place> places = new TreeMap<>();
    BitReader series = new BitReader(in);
    partitions.forEach(
        (topic, ofTopic) -> places.putAll(places(series, topic, ofTopic, hasLeaderEpochs)));
    if (in.hasRemaining()) {
      throw new IllegalArgumentException("bytes are left over");
    }
    return new Cursor(new String(id, StandardCharsets.UTF_8), createdAtMs, places);
  }

  private static SortedMap<TopicPartition, Place> places(
      BitReader series, UUID topic, BitSet partitions, boolean hasLeaderEpochs) {
    int count = partitions.cardinality();
    long[] epochs = NumberSeries.read(series, count);
    long[] nextOffsets = NumberSeries.read(series, count);
    long[] leaderEpochs = hasLeaderEpochs ? NumberSeries.read(series, count) : new long[count];
    SortedMap<TopicPartition, Place> places = new TreeMap<>();
    int i = 0;
    for (int partition : partitions.stream().toArray()) {
      places.put(
          new TopicPartition(topic, partition),
          new Place(int32(epochs[i]), nextOffsets[i], int32(leaderEpochs[i]) - 1));
      i++;
    }
    return places;
  }

  private static int int32(long epoch) {
    if (epoch > Integer.MAX_VALUE) {
      throw new IllegalArgumentException("epoch=" + epoch);
    }
    return (int) epoch;
  }
}
