package io.ottla.state.group;

import io.ottla.state.group.classic.ClassicReply;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.Commit;
import io.ottla.state.group.classic.ClassicRequest.CommittedPartition;
import io.ottla.state.group.classic.ClassicRequest.Join;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.ClassicRequest.Sync;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordException;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** What surrounds the coordinator of classic groups: a topic, a clock, and the log of records. */
final class ClassicWorld implements ExistingTopics {
  static final String GROUP = "g";
  static final TopicLayout TOPIC = new TopicLayout(new UUID(1, 1), "t", 4);
  static final TopicLayout OTHER = new TopicLayout(new UUID(1, 2), "u", 1);

  private final List<Pending> pending = new ArrayList<>();
  private long ids;

  GroupTable table = new GroupTable();
  Coordinators coordinators = new Coordinators(table, GroupMemoryLimit.ENDLESS);

  /** Counts the coordinators, so that a ticket of an earlier one is not used. */
  int term;

  /** The sequence up to which all decisions of this coordinator are applied. */
  long appliedUpTo;

  long nowMs = 1_000_000;

  /** A decision that is not in the log yet, and what to do when it is. */
  private record Pending(List<GroupRecord> records, long sequence, Runnable applied) {}

  @Override
  public Optional<TopicLayout> named(String name) {
    return Stream.of(TOPIC, OTHER).filter(topic -> topic.name().equals(name)).findAny();
  }

  @Override
  public Optional<TopicLayout> withId(UUID id) {
    return Stream.of(TOPIC, OTHER).filter(topic -> topic.id().equals(id)).findAny();
  }

  @Override
  public long version() {
    return 1;
  }

  @Override
  public boolean certain() {
    return true;
  }

  /** Takes a decision's records, and returns its value, which counts once they are applied. */
  <T> T decided(Decision<T> decision, Runnable applied) {
    if (!decision.records().isEmpty()) {
      pending.add(new Pending(decision.records(), decision.sequence(), applied));
    }
    return ((Decision.Granted<T>) decision.outcome()).value();
  }

  /** Takes a decision and applies everything. */
  <T> T now(Decision<T> decision) {
    T value = decided(decision, () -> {});
    apply(pending.size());
    return value;
  }

  int pending() {
    return pending.size();
  }

  /** Applies the oldest decisions. */
  void apply(int count) {
    for (int i = 0; i < count; i++) {
      Pending first = pending.removeFirst();
      List<GroupTable.KeyValue> stored = new ArrayList<>();
      for (GroupRecord record : first.records()) {
        stored.add(
            new GroupTable.KeyValue(
                GroupRecordJson.key(record), GroupRecordJson.value(record).orElse(null)));
      }
      try {
        table.apply(stored);
      } catch (GroupRecordException e) {
        throw new AssertionError(e);
      }
      appliedUpTo = first.sequence();
      coordinators.appliedUpTo(first.sequence());
      first.applied().run();
    }
  }

  /** The log refuses what is not applied; the same coordinator goes on. */
  void refuse() {
    pending.clear();
    coordinators.refused();
    term++;
  }

  /** Another broker leads: only the records are left. */
  void failOver() {
    pending.clear();
    coordinators.end();
    coordinators = new Coordinators(table, GroupMemoryLimit.ENDLESS);
    appliedUpTo = 0;
    term++;
  }

  void tick() {
    decided(coordinators.tick(this, nowMs, at -> nowMs - at), () -> {});
  }

  String newId(String name) {
    return name + "-" + ++ids;
  }

  /** The id of the group's first member. */
  String lastMember() {
    return table.group(GROUP).orElseThrow().members().firstKey();
  }

  GroupError denied(Decision<?> decision) {
    return ((Decision.Denied<?>) decision.outcome()).refusal();
  }

  /** The number in the id that was made last. */
  long lastId() {
    return ids;
  }

  static RequestingMember caller(String memberId) {
    return new RequestingMember(memberId, Optional.empty());
  }

  Join joining(String memberId, Optional<String> instance, String... protocols) {
    List<Protocol> supported = new ArrayList<>();
    for (String protocol : protocols) {
      supported.add(new Protocol(protocol, bytes("reads t by " + protocol), List.of("t")));
    }
    return new Join(
        GROUP,
        new RequestingMember(memberId, instance),
        newId("m"),
        instance.isEmpty(),
        new JoiningClient("client", "/127.0.0.1", 6_000, 10_000),
        "consumer",
        supported);
  }

  /** A member's request for its assignment; the leader's with the partitions dealt in turn. */
  static Sync syncing(ClassicReply.Joined place, Optional<String> instance) {
    Map<String, List<CommittedPartition>> dealt = new TreeMap<>();
    for (int i = 0; i < TOPIC.partitions() && !place.members().isEmpty(); i++) {
      String owner = place.members().get(i % place.members().size()).memberId();
      dealt.computeIfAbsent(owner, _ -> new ArrayList<>()).add(new CommittedPartition("t", i));
    }
    Map<String, Assignment> assignments = new TreeMap<>();
    dealt.forEach((id, own) -> assignments.put(id, new Assignment(bytes(text(own)), own)));
    return new Sync(
        GROUP,
        new RequestingMember(place.memberId(), instance),
        place.generation(),
        Optional.of("consumer"),
        Optional.of(place.protocolName()),
        assignments);
  }

  private static String text(List<CommittedPartition> partitions) {
    return String.join(
        ",", partitions.stream().map(one -> Integer.toString(one.partition())).toList());
  }

  /** Reads the bytes of an assignment. */
  static List<Integer> partitions(ByteBuffer assignment) {
    String text = StandardCharsets.UTF_8.decode(assignment.duplicate()).toString();
    return text.isEmpty()
        ? List.of()
        : List.of(text.split(",")).stream().map(Integer::parseInt).toList();
  }

  static Commit committing(RequestingMember caller, int generation, int partition, long offset) {
    TreeMap<TopicPartition, CommittedOffset> offsets = new TreeMap<>();
    offsets.put(
        new TopicPartition(TOPIC.id(), partition),
        CommittedOffset.of("t", offset, -1, "", 1_000_000));
    return new Commit(GROUP, caller, generation, offsets);
  }

  long committed(int partition) {
    return table
        .group(GROUP)
        .flatMap(group -> group.offset(new TopicPartition(TOPIC.id(), partition)))
        .map(CommittedOffset::offset)
        .orElse(-1L);
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
