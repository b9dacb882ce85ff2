package io.ottla.state.group.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.HeapBytes;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageCounter;
import java.io.IOException;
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
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups of one partition of {@code __consumer_offsets}, built by applying its
 * records.
 *
 * <h2>Checkpoint format</h2>
 *
 * <pre>{@code
 * int version = 1 | int count | count × (int keyBytes, key, int valueBytes, value)
 * }</pre>
 *
 * <p>The entries are the live records, serialized as in the topic. Their order is deterministic, so
 * the bytes are identical on every replica. The caller adds a checksum when storing them.
 *
 * <h2>Threads</h2>
 *
 * <p>A single thread calls {@link #apply}, {@link #load} and {@link #capture}. Any thread may read.
 */
public final class GroupTable implements GroupView {
  private static final int VERSION = 1;
  private static final BinaryCodec<Saved> CODEC = RecordCodecs.of(Saved.class);

  private record Saved(int version, @HeapBytes(HeapLimit.MAP_ENTRY_BYTES) List<KeyValue> records) {}

  private final Map<String, Group> groups = new ConcurrentHashMap<>();

  /** The estimated heap usage of the groups, by owner. */
  private final UsageCounter usage = new UsageCounter(StateKind.CONSUMER_GROUPS);

  /**
   * A serialized record.
   *
   * @param key null if the record has no key, in which case it is ignored
   * @param value null for a tombstone
   */
  public record KeyValue(@Nullable ByteBuffer key, @Nullable ByteBuffer value) {}

  /**
   * Applies a batch of records in order.
   *
   * @return the decoded records, by group
   * @throws GroupRecordException if a record is malformed, or has an unsupported version; the table
   *     is left unchanged
   */
  public Map<String, List<GroupRecord>> apply(List<KeyValue> records) throws GroupRecordException {
    Map<String, List<GroupRecord>> byGroup = new LinkedHashMap<>();
    var reader = new GroupRecordJson.Reader();
    for (KeyValue record : records) {
      if (record.key() == null) {
        continue;
      }
      GroupRecord decoded = reader.decode(record.key(), record.value());
      byGroup.computeIfAbsent(decoded.group(), _ -> new ArrayList<>()).add(decoded);
    }
    byGroup.forEach(this::applyToGroup);
    return byGroup;
  }

  private void applyToGroup(String name, List<GroupRecord> records) {
    Group previous = groups.getOrDefault(name, Group.empty(name));
    Group updated = previous.with(records);
    long previousBytes = GroupSize.heapBytes(previous);
    usage.add(updated.owner().id(), GroupSize.heapBytes(updated) - previousBytes);
    if (!updated.owner().equals(previous.owner())) {
      usage.add(updated.owner().id(), previousBytes);
      usage.add(previous.owner().id(), -previousBytes);
    }
    if (updated.isEmpty()) {
      groups.remove(name);
    } else {
      groups.put(name, updated);
    }
  }

  @Override
  public Optional<Group> group(String name) {
    return Optional.ofNullable(groups.get(name));
  }

  @Override
  public Collection<Group> groups() {
    return List.copyOf(groups.values());
  }

  /** Returns a live upper estimate of the groups' heap usage, which the caller must not modify. */
  public UsageCounter usage() {
    return usage;
  }

  /**
   * Checks that the subscribing groups have memory for additional partitions, given by topic name.
   * Standalone consumers without offsets do not count, because idle ones are evicted for others.
   */
  public Optional<LimitExceeded> checkAddedPartitions(
      Map<String, Integer> addedByTopic, StateLimits limits) {
    Map<String, Long> growthByOwner = new TreeMap<>();
    var ignored = new UsageCounter(StateKind.CONSUMER_GROUPS);
    for (Group group : groups.values()) {
      if (group.isImplicit() && group.offsets().isEmpty()) {
        ignored.add(group.owner().id(), GroupSize.heapBytes(group));
        continue;
      }
      long added =
          group.subscribedTopics().stream()
              .mapToLong(topic -> addedByTopic.getOrDefault(topic, 0))
              .sum();
      if (added > 0) {
        long bytes = added * (GroupSize.OWNERSHIP_BYTES + GroupSize.COMMIT_BYTES);
        growthByOwner.merge(group.owner().id(), bytes, Long::sum);
      }
    }
    long used = usage.used() - ignored.used();
    for (Map.Entry<String, Long> growth : growthByOwner.entrySet()) {
      String owner = growth.getKey();
      Optional<LimitExceeded> exceeded =
          limits.check(
              StateKind.CONSUMER_GROUPS,
              owner,
              usage.heldBy(owner) - ignored.heldBy(owner),
              used,
              growth.getValue());
      if (exceeded.isPresent()) {
        return exceeded;
      }
      used += growth.getValue();
    }
    return Optional.empty();
  }

  /**
   * Returns a point-in-time snapshot. This is a cheap shallow copy, because groups are immutable.
   */
  public Snapshot capture() {
    return new Snapshot(List.copyOf(groups.values()));
  }

  /**
   * Replaces the table's content with the output of {@link Snapshot#toBytes}.
   *
   * @throws IOException if the bytes are corrupt or have an unsupported version
   */
  public void load(byte[] bytes) throws IOException {
    Saved saved = CODEC.decode(ByteBuffer.wrap(bytes));
    if (saved.version() != VERSION) {
      throw new GroupRecordException(
          "group table was written by a newer version: version=" + saved.version());
    }
    groups.values().forEach(group -> usage.add(group.owner().id(), -GroupSize.heapBytes(group)));
    groups.clear();
    apply(saved.records());
  }

  /** A point-in-time copy of the table. Immutable, so {@link #toBytes} may run on any thread. */
  public static final class Snapshot {
    private final List<Group> groups;

    private Snapshot(List<Group> groups) {
      this.groups = groups;
    }

    /** Serializes the snapshot in the checkpoint format described in {@link GroupTable}. */
    public byte[] toBytes() {
      List<KeyValue> records = new ArrayList<>();
      var writer = new GroupRecordJson.Writer();
      groups.stream()
          .sorted(Comparator.comparing(Group::name))
          .flatMap(group -> recordsOf(group).stream())
          .forEach(record -> records.add(serialize(record, writer)));
      return CODEC.encode(new Saved(VERSION, records));
    }

    private static List<GroupRecord> recordsOf(Group group) {
      List<GroupRecord> records = new ArrayList<>();
      group
          .header()
          .ifPresent(header -> records.add(new GroupRecord.GroupSet(group.name(), header)));
      group.members().values().stream()
          .map(member -> new GroupRecord.MemberSet(group.name(), member))
          .forEach(records::add);
      group
          .offsets()
          .forEach((partition, offset) ->
              records.add(new GroupRecord.OffsetSet(group.name(), partition, offset)));
      return records;
    }

    private static KeyValue serialize(GroupRecord record, GroupRecordJson.Writer writer) {
      return new KeyValue(GroupRecordJson.key(record), writer.value(record).orElseThrow());
    }
  }

  /** Serializes the table in the checkpoint format, for sending to another node. */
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

  /**
   * A range of the groups, in name order.
   *
   * @param nextName the first group of the next page, or empty if this is the last page
   */
  public record Page(GroupTable table, Optional<String> nextName) {}

  /**
   * Returns the groups from the given name (inclusive) that fit into {@code maxHeapBytes}, but at
   * least one if there is any.
   */
  public Page page(String firstName, long maxHeapBytes) {
    List<Group> remaining =
        groups.values().stream()
            .filter(group -> group.name().compareTo(firstName) >= 0)
            .sorted(Comparator.comparing(Group::name))
            .toList();
    GroupTable page = new GroupTable();
    for (Group group : remaining) {
      if (!page.groups.isEmpty() && page.usage.used() + GroupSize.heapBytes(group) > maxHeapBytes) {
        return new Page(page, Optional.of(group.name()));
      }
      page.add(group);
    }
    return new Page(page, Optional.empty());
  }

  /** Returns a table with only the named group, or an empty table if there is no such group. */
  public GroupTable select(String name) {
    GroupTable selected = new GroupTable();
    group(name).ifPresent(selected::add);
    return selected;
  }

  private void add(Group group) {
    groups.put(group.name(), group);
    usage.add(group.owner().id(), GroupSize.heapBytes(group));
  }
}
