package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordException;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Test environment for an {@link HttpGroupCoordinator}: topics, log bounds, a manual clock, and a
 * simulated log of group records.
 */
final class HttpGroupTestContext implements ExistingTopics, LogBounds {
  private final Map<String, TopicLayout> topics = new TreeMap<>();
  private final Map<TopicPartition, Bounds> bounds = new HashMap<>();
  private final List<PendingDecision> pending = new ArrayList<>();
  private final Map<GroupReply.MemberKey, Cursor> lastCursors = new HashMap<>();
  private long version = 1;
  private boolean metadataCurrent = true;

  GroupTable table = new GroupTable();
  HttpGroupCoordinator coordinator =
      TestGroups.httpCoordinator(table, TestGroups.unlimitedMemory());
  long nowMs = 1_000_000;
  boolean underPressure;

  /** Total size of the keys and values of all applied records. */
  long recordBytes;

  /** The uncommitted records of one decision. */
  private record PendingDecision(List<GroupRecord> records, long sequence) {}

  HttpGroupTestContext withTopic(String name, int partitions) {
    UUID id =
        topics.containsKey(name)
            ? topics.get(name).id()
            : new UUID(version, name.hashCode()); // A recreated topic gets a new id.
    topics.put(name, new TopicLayout(id, name, partitions));
    version++;
    return this;
  }

  void deleteTopic(String name) {
    topics.remove(name);
    version++;
  }

  void setMetadataStale(boolean stale) {
    metadataCurrent = !stale;
    version++;
  }

  TopicPartition partition(String topic, int partition) {
    return new TopicPartition(topics.get(topic).id(), partition);
  }

  void setLogBounds(TopicPartition partition, long startOffset, long endOffset) {
    bounds.put(partition, new Bounds(startOffset, endOffset));
  }

  /** Makes the partition leaderless, so that its log bounds are unavailable. */
  void setLeaderless(TopicPartition partition) {
    bounds.put(partition, null);
  }

  Map<String, TopicLayout> layouts() {
    return topics;
  }

  @Override
  public Optional<TopicLayout> findByName(String name) {
    return Optional.ofNullable(topics.get(name));
  }

  @Override
  public Optional<TopicLayout> findById(UUID id) {
    return topics.values().stream().filter(t -> t.id().equals(id)).findFirst();
  }

  @Override
  public long version() {
    return version;
  }

  @Override
  public boolean isAuthoritative() {
    return metadataCurrent;
  }

  @Override
  public Optional<Bounds> of(TopicPartition partition) {
    return Optional.ofNullable(bounds.getOrDefault(partition, new Bounds(0, 1_000)));
  }

  /** Queues the records of a decision, to be applied or rejected later. */
  <T> Decision<T> propose(Decision<T> decision) {
    if (!decision.records().isEmpty()) {
      pending.add(new PendingDecision(decision.records(), decision.sequence()));
    }
    if (decision.outcome() instanceof Decision.Denied) {
      assertThat(decision.records()).isEmpty();
    }
    return decision;
  }

  /** Returns the number of decisions that are neither applied nor rejected. */
  int pendingCount() {
    return pending.size();
  }

  /** Runs the coordinator's periodic work, with a trusted clock. */
  Decision<GroupReply.RemovedMembers> tick() {
    return coordinator.tick(this, nowMs, underPressure, timestampMs -> nowMs - timestampMs);
  }

  /** Applies all pending decisions, passing their records through the codec. */
  void apply() {
    apply(pending.size());
  }

  /**
   * Applies the oldest {@code count} pending decisions.
   *
   * @return the sequence of the last one, or 0 if none was applied
   */
  long apply(int count) {
    List<PendingDecision> committed = pending.subList(0, count);
    long lastSequence = committed.isEmpty() ? 0 : committed.getLast().sequence();
    applyRecords(committed.stream().flatMap(decision -> decision.records().stream()).toList());
    committed.clear();
    coordinator.markApplied(lastSequence);
    return lastSequence;
  }

  /**
   * Applies a random prefix of the oldest pending decision, as happens when its records are split
   * across proposals.
   */
  void applyPartially(Random random) {
    if (!pending.isEmpty()) {
      List<GroupRecord> records = pending.getFirst().records();
      applyRecords(records.subList(0, random.nextInt(records.size())));
    }
  }

  void applyRecords(List<GroupRecord> records) {
    List<GroupTable.KeyValue> stored = new ArrayList<>();
    for (GroupRecord record : records) {
      ByteBuffer key = GroupRecordJson.key(record);
      ByteBuffer value = GroupRecordJson.value(record).orElse(null);
      recordBytes += key.remaining() + (value == null ? 0 : value.remaining());
      stored.add(new GroupTable.KeyValue(key, value));
    }
    try {
      table.apply(stored);
    } catch (GroupRecordException e) {
      throw new AssertionError(e);
    }
  }

  /** Simulates a rejected proposal: drops the pending decisions but keeps the coordinator. */
  void rejectPending() {
    pending.clear();
    coordinator.rollback();
  }

  /**
   * Simulates a leader change: drops the pending decisions and the coordinator's in-memory state.
   */
  void failOver() {
    pending.clear();
    coordinator = TestGroups.httpCoordinator(table, TestGroups.unlimitedMemory());
  }

  /**
   * Applies the decision after all pending ones, asserts that it succeeded, and returns its value.
   */
  <T> T applyNow(Decision<T> decision) {
    propose(decision);
    apply();
    assertThat(decision.outcome()).isInstanceOf(Decision.Granted.class);
    return ((Decision.Granted<T>) decision.outcome()).value();
  }

  <T> GroupError assertDenied(Decision<T> decision) {
    propose(decision);
    assertThat(decision.outcome()).isInstanceOf(Decision.Denied.class);
    return ((Decision.Denied<T>) decision.outcome()).error();
  }

  static Subscription subscription(String... topics) {
    return new Subscription(List.of(topics), StartFrom.EARLIEST, 45_000, true);
  }

  static GroupRequest.Poll pollRequest(String group, String member, String... topics) {
    return new GroupRequest.Poll(
        group,
        member,
        List.of(topics),
        topics.length == 0 ? Optional.empty() : Optional.of(subscription(topics)),
        Optional.empty(),
        1_000,
        Optional.empty(),
        0,
        MemberClient.UNKNOWN);
  }

  /** Returns a request with the last cursor that was delivered to the member. */
  GroupRequest.Poll nextPoll(String group, String member, String... topics) {
    Cursor cursor = lastCursors.get(new GroupReply.MemberKey(group, member));
    return pollRequest(group, member, topics).withCursor(Optional.ofNullable(cursor));
  }

  static GroupRequest.Poll withCursor(GroupRequest.Poll poll, Cursor cursor) {
    return poll.withCursor(Optional.of(cursor));
  }

  static GroupRequest.Poll manualCommit(GroupRequest.Poll poll) {
    return new GroupRequest.Poll(
        poll.group(),
        poll.memberId(),
        poll.topics(),
        poll.initialSubscription(),
        Optional.of(false),
        poll.autoCommitIntervalMs(),
        poll.cursor(),
        poll.maxWaitMs(),
        MemberClient.UNKNOWN);
  }

  GroupReply.PollPlan beginPoll(GroupRequest.Poll poll) {
    return applyNow(coordinator.poll(poll, this, this, nowMs));
  }

  /** Runs a complete poll that delivers the given number of events from each readable partition. */
  GroupReply.Delivered poll(GroupRequest.Poll poll, int eventsPerPartition) {
    return deliver(beginPoll(poll), eventsPerPartition);
  }

  GroupReply.Delivered deliver(GroupReply.PollPlan initialPlan, int eventsPerPartition) {
    GroupReply.PollPlan plan = initialPlan;
    if (!plan.unresolvedStarts().isEmpty()) {
      Map<TopicPartition, Long> starts = new HashMap<>();
      plan.unresolvedStarts().forEach((p, from) -> starts.put(p, startOffset(p, from)));
      plan = applyNow(coordinator.initializePositions(plan, starts, this, nowMs));
    }
    Map<TopicPartition, Long> nextOffsets = new HashMap<>();
    plan.positions().forEach((p, offset) -> nextOffsets.put(p, offset + eventsPerPartition));
    GroupReply.Delivered delivered =
        applyNow(coordinator.completePoll(plan, nextOffsets, this, nowMs));
    lastCursors.put(new GroupReply.MemberKey(plan.group(), plan.memberId()), delivered.cursor());
    return delivered;
  }

  private long startOffset(TopicPartition partition, StartFrom from) {
    Bounds logBounds = of(partition).orElseThrow();
    return switch (from) {
      case StartFrom.Earliest _ -> logBounds.startOffset();
      case StartFrom.Latest _ -> logBounds.endOffset();
      case StartFrom.At timestampMs -> timestampMs.timestampMs();
    };
  }

  /** Returns the group's committed offset for the partition, or -1 if there is none. */
  long committedOffset(String group, TopicPartition partition) {
    return table
        .group(group)
        .flatMap(g -> g.offset(partition))
        .map(CommittedOffset::offset)
        .orElse(-1L);
  }

  OptionalLong position(String group, TopicPartition partition) {
    Long position = coordinator.positions(group).get(partition);
    return position == null ? OptionalLong.empty() : OptionalLong.of(position);
  }
}
