package io.ottla.state.group.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The groups of one partition of {@code __consumer_offsets}: its records, applied.
 *
 * <h2>In a checkpoint</h2>
 *
 * <pre>{@code
 * int version = 1 | int count | count × (int keyBytes, key, int valueBytes, value)
 *
 * }</pre>
 *
 * These are the records that make up the state, as they are in the topic. Their order is fixed, so
 * the bytes are the same on every replica. The caller that stores them adds the checksum.
 *
 * <h2>Threads</h2>
 *
 * One thread applies, loads and captures; any thread may read.
 */
public final class GroupTable implements GroupView {
  private static final int VERSION = 1;

  private final Map<String, Group> groups = new ConcurrentHashMap<>();

  /** Records of types that only a newer version knows, by key. Used by the applying thread only. */
  private final Map<ByteBuffer, ByteBuffer> unknown = new TreeMap<>();

  /** The heap that the groups take, in bytes. */
  private final AtomicLong heapBytes = new AtomicLong();

  /**
   * A record as it is stored.
   *
   * @param key null if the record has none; such a record is ignored
   * @param value null for a tombstone
   */
  public record KeyValue(@Nullable ByteBuffer key, @Nullable ByteBuffer value) {}

  /**
   * Applies the records of a batch in their order.
   *
   * @throws GroupRecordException when a record is not a group record, or has a known type but a
   *     newer version. The table does not change then
   */
  public void apply(List<KeyValue> records) throws GroupRecordException {
    Map<String, List<GroupRecord>> byGroup = new LinkedHashMap<>();
    List<GroupRecord.Unknown> foreign = new ArrayList<>();
    for (KeyValue record : records) {
      if (record.key() == null) {
        continue;
      }
      GroupRecord decoded = GroupRecordJson.decode(record.key(), record.value());
      if (decoded instanceof GroupRecord.Unknown other) {
        foreign.add(other);
      } else {
        byGroup.computeIfAbsent(decoded.group(), _ -> new ArrayList<>()).add(decoded);
      }
    }
    byGroup.forEach(this::applyTo);
    foreign.forEach(this::keep);
  }

  private void applyTo(String name, List<GroupRecord> records) {
    Group before = groups.getOrDefault(name, Group.empty(name));
    Group next = before.with(records);
    heapBytes.addAndGet(GroupSize.heapBytes(next) - GroupSize.heapBytes(before));
    if (next.isEmpty()) {
      groups.remove(name);
    } else {
      groups.put(name, next);
    }
  }

  private void keep(GroupRecord.Unknown record) {
    record
        .value()
        .ifPresentOrElse(
            value -> unknown.put(record.key(), value), () -> unknown.remove(record.key()));
  }

  @Override
  public Optional<Group> group(String name) {
    return Optional.ofNullable(groups.get(name));
  }

  @Override
  public Collection<Group> groups() {
    return List.copyOf(groups.values());
  }

  @Override
  public long heapBytes() {
    return heapBytes.get();
  }

  /** Returns the table at this moment; cheap. */
  public Snapshot capture() {
    return new Snapshot(List.copyOf(groups.values()), new TreeMap<>(unknown));
  }

  /** Replaces the table's content with the output of {@link Snapshot#toBytes}. */
  public void load(byte[] bytes) throws IOException {
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    int version = in.readInt();
    if (version != VERSION) {
      throw new GroupRecordException("group table of a newer version: version=" + version);
    }
    groups.clear();
    unknown.clear();
    heapBytes.set(0);
    int count = in.readInt();
    List<KeyValue> records = new ArrayList<>(Math.min(count, 1 << 16));
    for (int i = 0; i < count; i++) {
      records.add(new KeyValue(readBytes(in), readBytes(in)));
    }
    apply(records);
  }

  private static ByteBuffer readBytes(DataInputStream in) throws IOException {
    int sizeBytes = in.readInt();
    if (sizeBytes < 0 || sizeBytes > in.available()) {
      throw new GroupRecordException("group table is damaged: sizeBytes=" + sizeBytes);
    }
    return ByteBuffer.wrap(in.readNBytes(sizeBytes));
  }

  /** The table at one moment. Immutable; {@link #toBytes} may run on any thread. */
  public static final class Snapshot {
    private final List<Group> groups;
    private final Map<ByteBuffer, ByteBuffer> unknown;

    private Snapshot(List<Group> groups, Map<ByteBuffer, ByteBuffer> unknown) {
      this.groups = groups;
      this.unknown = unknown;
    }

    /** Returns the bytes for a checkpoint, in the format that {@link GroupTable} describes. */
    public byte[] toBytes() {
      List<Map.Entry<ByteBuffer, ByteBuffer>> records = new ArrayList<>();
      groups.stream()
          .sorted(Comparator.comparing(Group::name))
          .forEach(group -> recordsOf(group).forEach(record -> records.add(stored(record))));
      records.addAll(unknown.entrySet());
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      DataOutputStream out = new DataOutputStream(bytes);
      try {
        out.writeInt(VERSION);
        out.writeInt(records.size());
        for (Map.Entry<ByteBuffer, ByteBuffer> record : records) {
          writeBytes(out, record.getKey());
          writeBytes(out, record.getValue());
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return bytes.toByteArray();
    }

    private static List<GroupRecord> recordsOf(Group group) {
      List<GroupRecord> records = new ArrayList<>();
      group.header().ifPresent(h -> records.add(new GroupRecord.GroupSet(group.name(), h)));
      group.members().values().stream()
          .map(member -> new GroupRecord.MemberSet(group.name(), member))
          .forEach(records::add);
      group
          .offsets()
          .forEach((p, offset) -> records.add(new GroupRecord.OffsetSet(group.name(), p, offset)));
      return records;
    }

    private static Map.Entry<ByteBuffer, ByteBuffer> stored(GroupRecord record) {
      return Map.entry(GroupRecordJson.key(record), GroupRecordJson.value(record).orElseThrow());
    }

    private static void writeBytes(DataOutputStream out, ByteBuffer buffer) throws IOException {
      byte[] bytes = new byte[buffer.remaining()];
      buffer.duplicate().get(bytes);
      out.writeInt(bytes.length);
      out.write(bytes);
    }
  }

  /** Encodes the table for another node, in its checkpoint format. */
  @JsonValue
  ByteBuffer toMessage() {
    return ByteBuffer.wrap(capture().toBytes());
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static GroupTable fromMessage(ByteBuffer message) throws IOException {
    byte[] bytes = new byte[message.remaining()];
    message.get(bytes);
    GroupTable table = new GroupTable();
    table.load(bytes);
    return table;
  }
}
