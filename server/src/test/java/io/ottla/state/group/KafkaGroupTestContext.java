package io.ottla.state.group;

import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.Commit;
import io.ottla.state.group.classic.ClassicRequest.Join;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.ClassicRequest.Sync;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupError;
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

/**
 * Test environment for the coordinators of the Kafka group protocols: two topics, a manual clock,
 * and a simulated log of group records.
 */
final class KafkaGroupTestContext implements ExistingTopics {
  static final String GROUP = "g";
  static final TopicLayout TOPIC = new TopicLayout(new UUID(1, 1), "t", 4);
  static final TopicLayout OTHER_TOPIC = new TopicLayout(new UUID(1, 2), "u", 1);

  private final List<PendingDecision> pending = new ArrayList<>();
  private long lastId;
  private List<TopicLayout> topics = List.of(TOPIC, OTHER_TOPIC);
  private long version = 1;

  boolean underPressure;
  GroupTable table = new GroupTable();
  Coordinators coordinators =
      new Coordinators(table, TestGroups.unlimitedMemory(), UnstableOffsets.NONE);

  /** Incremented on each failover or rejected proposal, so that tests can detect stale tickets. */
  int term;

  /** The sequence up to which the current coordinator's decisions have been applied, inclusive. */
  long appliedUpTo;

  /** The size of the values of all applied records. */
  long appliedBytes;

  long nowMs = 1_000_000;

  /** A decision that is not committed yet, and the callback to run once it is applied. */
  private record PendingDecision(List<GroupRecord> records, long sequence, Runnable onApplied) {}

  /** Replaces the existing topics. */
  void setTopics(TopicLayout... newTopics) {
    topics = List.of(newTopics);
    version++;
  }

  @Override
  public Optional<TopicLayout> findByName(String name) {
    return topics.stream().filter(topic -> topic.name().equals(name)).findAny();
  }

  @Override
  public Optional<TopicLayout> findById(UUID id) {
    return topics.stream().filter(topic -> topic.id().equals(id)).findAny();
  }

  @Override
  public long version() {
    return version;
  }

  @Override
  public boolean isAuthoritative() {
    return true;
  }

  /**
   * Queues the records of a decision and returns its value, which is valid only once they are
   * applied.
   */
  <T> T propose(Decision<T> decision, Runnable onApplied) {
    if (!decision.records().isEmpty()) {
      pending.add(new PendingDecision(decision.records(), decision.sequence(), onApplied));
    }
    return ((Decision.Granted<T>) decision.outcome()).value();
  }

  /** Queues a decision, applies all pending decisions, and returns the decision's value. */
  <T> T applyNow(Decision<T> decision) {
    T value = propose(decision, () -> {});
    apply(pending.size());
    return value;
  }

  int pendingCount() {
    return pending.size();
  }

  /** Applies the oldest {@code count} pending decisions. */
  void apply(int count) {
    for (int i = 0; i < count; i++) {
      PendingDecision decision = pending.removeFirst();
      List<GroupTable.KeyValue> stored = new ArrayList<>();
      var writer = new GroupRecordJson.Writer();
      for (GroupRecord record : decision.records()) {
        stored.add(
            new GroupTable.KeyValue(
                GroupRecordJson.key(record), writer.value(record).orElse(null)));
      }
      stored.forEach(kv -> appliedBytes += kv.value() == null ? 0 : kv.value().remaining());
      try {
        table.apply(stored);
      } catch (GroupRecordException e) {
        throw new AssertionError(e);
      }
      appliedUpTo = decision.sequence();
      coordinators.markApplied(decision.sequence());
      decision.onApplied().run();
    }
  }

  /** Simulates a rejected proposal: drops the pending decisions but keeps the coordinator. */
  void rejectPending() {
    pending.clear();
    coordinators.rollback();
    term++;
  }

  /** Simulates a leader change: creates a new coordinator from the applied records. */
  void failOver() {
    pending.clear();
    coordinators.shutdown();
    coordinators = new Coordinators(table, TestGroups.unlimitedMemory(), UnstableOffsets.NONE);
    appliedUpTo = 0;
    term++;
  }

  void tick() {
    propose(
        coordinators.tick(this, nowMs, underPressure, timestampMs -> nowMs - timestampMs),
        () -> {});
  }

  String newId(String prefix) {
    return prefix + "-" + ++lastId;
  }

  /** Returns the lowest member id in the group. */
  String firstMemberId() {
    return table.group(GROUP).orElseThrow().members().firstKey();
  }

  GroupError errorOf(Decision<?> decision) {
    return ((Decision.Denied<?>) decision.outcome()).error();
  }

  /** Returns the numeric suffix of the most recently generated id. */
  long lastId() {
    return lastId;
  }

  static RequestingMember dynamicMember(String memberId) {
    return new RequestingMember(memberId, Optional.empty());
  }

  Join joinRequest(String memberId, Optional<String> instanceId, String... protocols) {
    List<Protocol> supported = new ArrayList<>();
    for (String protocol : protocols) {
      supported.add(new Protocol(protocol, bytes("reads t by " + protocol), List.of("t")));
    }
    return new Join(
        GROUP,
        new RequestingMember(memberId, instanceId),
        newId("m"),
        instanceId.isEmpty(),
        new JoiningClient("client", "/127.0.0.1", 6_000, 10_000),
        "consumer",
        supported,
        Long.MAX_VALUE);
  }

  /** Builds a SyncGroup request. The group leader's request carries a round-robin assignment. */
  static Sync syncRequest(KafkaGroupReply.JoinResult joinResult, Optional<String> instanceId) {
    Map<String, List<NamedTopicPartition>> partitionsByMember = new TreeMap<>();
    for (int i = 0; i < TOPIC.partitions() && !joinResult.members().isEmpty(); i++) {
      String owner = joinResult.members().get(i % joinResult.members().size()).memberId();
      partitionsByMember
          .computeIfAbsent(owner, _ -> new ArrayList<>())
          .add(new NamedTopicPartition("t", i));
    }
    Map<String, Assignment> assignments = new TreeMap<>();
    partitionsByMember.forEach((id, assigned) ->
        assignments.put(id, new Assignment(bytes(encodeAssignment(assigned)), assigned)));
    return new Sync(
        GROUP,
        new RequestingMember(joinResult.memberId(), instanceId),
        joinResult.generation(),
        Optional.of("consumer"),
        Optional.of(joinResult.protocolName()),
        assignments);
  }

  private static String encodeAssignment(List<NamedTopicPartition> partitions) {
    return String.join(
        ",",
        partitions.stream().map(partition -> Integer.toString(partition.partition())).toList());
  }

  /** Decodes an assignment into its partition numbers. */
  static List<Integer> decodeAssignment(ByteBuffer assignment) {
    String text = StandardCharsets.UTF_8.decode(assignment.duplicate()).toString();
    return text.isEmpty()
        ? List.of()
        : List.of(text.split(",")).stream().map(Integer::parseInt).toList();
  }

  static Commit commitRequest(RequestingMember member, int generation, int partition, long offset) {
    TreeMap<TopicPartition, CommittedOffset> offsets = new TreeMap<>();
    offsets.put(
        new TopicPartition(TOPIC.id(), partition),
        CommittedOffset.of("t", offset, -1, "", 1_000_000));
    return new Commit(GROUP, member, generation, offsets);
  }

  /** Returns the group's committed offset for the partition, or -1 if there is none. */
  long committedOffset(int partition) {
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
