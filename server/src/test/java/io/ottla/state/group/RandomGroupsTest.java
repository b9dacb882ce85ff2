package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * Checks the invariants of HTTP consumer groups under random joins, polls, session timeouts,
 * commits, topic changes, rejected proposals and failovers.
 */
class RandomGroupsTest {
  private static final int STEPS = 600;
  private static final List<String> TOPICS = List.of("a", "b", "c");

  @Test
  void partitionsHaveSingleOwnerAndCommittedOffsetsNeverRegress() {
    Seeds.tryEach(4, seed -> new Simulation(seed).run());
  }

  private static final class Simulation {
    private final Random random;
    private final HttpGroupTestContext context = new HttpGroupTestContext();

    private final PositionModel positionModel = new PositionModel();
    private final Map<String, List<Cursor>> cursors = new HashMap<>();
    private final Set<String> seekers = new HashSet<>();
    private final Map<String, Integer> generations = new HashMap<>();

    Simulation(long seed) {
      random = new Random(seed);
      context.withTopic("a", 6).withTopic("b", 1);
    }

    void run() throws Exception {
      for (int i = 0; i < STEPS; i++) {
        step();
        checkInvariants();
        if (random.nextInt(3) == 0) {
          positionModel.onApplied(context.apply(context.pendingCount()));
          checkApplied();
        }
      }
      assertConverges();
    }

    private void step() {
      String group = "g" + random.nextInt(2);
      String member = "m" + random.nextInt(6);
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3, 4, 5 -> poll(group, member);
        case 6, 7, 8, 9 -> deliver(group, member);
        case 10 -> commitPosition(group, member);
        case 11 -> commitCursor(group, member);
        case 12 -> commitOffset(group, member);
        case 13 ->
            proposeAndVerify(
                () -> context.coordinator.leave(new GroupRequest.Leave(group, member), context));
        case 14 -> {
          context.nowMs += random.nextInt(30_000);
          proposeAndVerify(() -> context.tick());
        }
        case 15 ->
            proposeAndVerify(() ->
                context.coordinator.heartbeat(
                    new GroupRequest.Heartbeat(group, member), context, context.nowMs));
        case 16 -> changeTopics();
        case 17 -> {
          positionModel.onApplied(context.apply(random.nextInt(context.pendingCount() + 1)));
          if (random.nextInt(3) == 0) {
            context.applyPartially(random);
          }
          if (random.nextBoolean()) {
            context.rejectPending();
            positionModel.onRejected();
          } else {
            context.failOver();
            positionModel.onFailover();
          }
          generations.clear();
        }
        case 18 -> seek(group, member);
        default -> {
          if (random.nextInt(3) == 0) {
            delete(group);
          } else {
            reset(group);
          }
        }
      }
    }

    private void poll(String group, String member) {
      List<Cursor> receivedCursors = cursors.getOrDefault(group + member, List.of());
      Optional<Cursor> cursor =
          receivedCursors.isEmpty() || random.nextBoolean()
              ? Optional.empty()
              : Optional.of(receivedCursors.get(random.nextInt(receivedCursors.size())));
      List<String> topics =
          random.nextInt(4) > 0 ? List.of() : List.of(TOPICS.get(random.nextInt(3)), "a");
      Subscription subscription =
          new Subscription(
              topics.isEmpty() ? List.of("a") : topics,
              random.nextBoolean() ? StartFrom.EARLIEST : StartFrom.LATEST,
              20_000,
              random.nextBoolean());
      GroupRequest.Poll request =
          new GroupRequest.Poll(
              group,
              member,
              topics,
              Optional.of(subscription),
              Optional.empty(),
              500,
              cursor,
              0,
              MemberClient.UNKNOWN);
      Map<TopicPartition, Session.Position> positions =
          cursor.isPresent()
              ? PositionModel.toPositions(cursor.get(), group(group).member(member))
              : new HashMap<>();
      var decision =
          proposeAndVerify(
              () -> context.coordinator.poll(request, context, context, context.nowMs));
      if (decision.outcome() instanceof Decision.Granted<PollPlan>(PollPlan plan)) {
        addSeekPosition(group, member, positions);
        assertContinuesFrom(positions, plan);
        positions.putAll(PositionModel.positions(plan));
        positionModel.onDecision(group + member, positions, decision, Optional.of(plan));
      }
    }

    /**
     * Accepts the coordinator's position in a partition in which the member has ever seeked, unless
     * the cursor has one. {@link SingleMemberGroupTest} checks those positions.
     */
    private void addSeekPosition(
        String group, String member, Map<TopicPartition, Session.Position> positions) {
      TopicPartition partition = context.partition("a", 0);
      Ownership ownership = group(group).member(member).orElseThrow().owned().get(partition);
      if (ownership != null && seekers.contains(group + member)) {
        context
            .position(group, partition)
            .ifPresent(offset ->
                positions.putIfAbsent(
                    partition, new Session.Position(ownership.epoch(), offset, -1, false)));
      }
    }

    /**
     * Asserts that a poll starts at its cursor within an ownership epoch, and otherwise at the
     * committed offset, whatever has been delivered before.
     */
    private void assertContinuesFrom(
        Map<TopicPartition, Session.Position> positions, PollPlan plan) {
      PositionModel.positions(plan)
          .forEach((partition, actual) -> {
            Session.Position previous = positions.get(partition);
            long expected =
                previous != null && previous.epoch() == actual.epoch()
                    ? previous.nextOffset()
                    : group(plan.group()).offset(partition).orElseThrow().offset();
            assertThat(actual.nextOffset()).as("position of %s", partition).isEqualTo(expected);
          });
    }

    private void resolveStartOffsets(String memberKey, PollPlan plan) {
      Map<TopicPartition, Long> starts = new HashMap<>();
      plan.unresolvedStarts().keySet().forEach(p -> starts.put(p, (long) random.nextInt(50)));
      Group before = group(plan.group());
      var decision =
          proposeAndVerify(
              () -> context.coordinator.initializePositions(plan, starts, context, context.nowMs));
      if (decision.outcome() instanceof Decision.Granted<PollPlan>(PollPlan started)) {
        var positions = positionModel.positionsOf(memberKey);
        starts.forEach((p, offset) -> {
          int epoch = plan.membership().assigned().get(p).epoch();
          if (before.offset(p).isEmpty()
              && before.member(plan.memberId()).orElseThrow().owns(p, epoch)) {
            positions.put(
                // This includes partitions that are now being revoked.
                p, new Session.Position(epoch, offset, -1, false));
          }
        });
        assertContinuesFrom(positions, started);
        positions.putAll(PositionModel.positions(started));
        positionModel.onDecision(memberKey, positions, decision, Optional.of(started));
      }
    }

    private void deliver(String group, String member) {
      Optional<PollPlan> currentPlan = positionModel.plan(group + member);
      if (currentPlan.isPresent() && !currentPlan.get().unresolvedStarts().isEmpty()) {
        resolveStartOffsets(group + member, currentPlan.get());
        currentPlan = positionModel.plan(group + member);
      }
      if (currentPlan.isEmpty()) {
        return;
      }
      PollPlan plan = currentPlan.get();
      Map<TopicPartition, Long> nextOffsets = new HashMap<>();
      plan.positions().forEach((p, offset) -> nextOffsets.put(p, Math.min(1_000, offset + 7)));
      var decision =
          proposeAndVerify(
              () -> context.coordinator.completePoll(plan, nextOffsets, context, context.nowMs));
      if (decision.outcome() instanceof Decision.Granted<Delivered>(Delivered delivered)) {
        assertThat(delivered.membership().generation())
            .as("responses expose only applied generations")
            .isLessThanOrEqualTo(context.table.group(group).orElseThrow().generation());
        cursors.computeIfAbsent(group + member, _ -> new ArrayList<>()).add(delivered.cursor());
        var positions = positionModel.positionsOf(group + member);
        var deliveredPositions = PositionModel.toPositions(plan.membership(), nextOffsets);
        deliveredPositions.keySet().retainAll(delivered.accepted());
        positions.putAll(deliveredPositions);
        assertThat(positions)
            .as("cursor matches the expected positions")
            .containsAllEntriesOf(
                PositionModel.toPositions(
                    delivered.cursor(), context.table.group(group).orElseThrow().member(member)));
        positionModel.onDelivered(group + member, positions);
        assertThat(Cursor.decode(delivered.cursor().encode())).contains(delivered.cursor());
      }
    }

    private void commitPosition(String group, String member) {
      proposeAndVerify(() ->
          context.coordinator.commit(
              new GroupRequest.CommitPosition(group, member), context, context, context.nowMs));
    }

    private void commitCursor(String group, String member) {
      List<Cursor> receivedCursors = cursors.getOrDefault(group + member, List.of());
      if (receivedCursors.isEmpty()) {
        return;
      }
      Cursor cursor = receivedCursors.get(random.nextInt(receivedCursors.size()));
      Group before = group(group);
      var decision =
          proposeAndVerify(() ->
              context.coordinator.commit(
                  new GroupRequest.CommitCursor(group, member, cursor),
                  context,
                  context,
                  context.nowMs));
      if (decision.outcome() instanceof Decision.Granted) {
        cursor
            .positions()
            .forEach((p, position) ->
                assertThat(
                        context.findById(p.topicId()).isEmpty()
                            || before.member(member).orElseThrow().owns(p, position.epoch()))
                    .as("%s owns committed partition %s", member, p)
                    .isTrue());
      }
    }

    private void commitOffset(String group, String member) {
      TopicPartition partition = context.partition("a", random.nextInt(6));
      boolean owns =
          group(group).member(member).map(m -> m.owned().containsKey(partition)).orElse(false);
      var offsets =
          new TreeMap<>(
              Map.of(partition, new GroupRequest.OffsetToCommit("a", random.nextInt(100), "note")));
      var decision =
          context.propose(
              context.coordinator.commit(
                  new GroupRequest.CommitOffsets(group, member, offsets), context, context.nowMs));
      assertThat(decision.outcome() instanceof Decision.Granted).isEqualTo(owns);
    }

    private void seek(String group, String member) {
      var offsets = new TreeMap<>(Map.of(context.partition("a", 0), (long) random.nextInt(500)));
      var decision =
          proposeAndVerify(() ->
              context.coordinator.seek(
                  new GroupRequest.Seek(group, member, offsets), context, context.nowMs));
      if (decision.outcome() instanceof Decision.Granted) {
        var positions = positionModel.positionsOf(group + member);
        seekers.add(group + member);
        Member seeker = group(group).member(member).orElseThrow();
        offsets.forEach((p, offset) ->
            positions.put(
                p, new Session.Position(seeker.owned().get(p).epoch(), offset, -1, false)));
        positionModel.onDecision(group + member, positions, decision, Optional.empty());
      }
    }

    private void reset(String group) {
      boolean active = group(group).hasActiveMembers();
      var offsets =
          new TreeMap<>(
              Map.of(
                  context.partition("a", 1),
                  new GroupRequest.OffsetToCommit("a", random.nextInt(9), "")));
      var decision =
          context.propose(
              context.coordinator.reset(
                  new GroupRequest.Reset(group, offsets), context, context.nowMs));
      assertThat(decision.outcome() instanceof Decision.Denied).isEqualTo(active);
    }

    private void delete(String group) {
      Group before = group(group);
      var decision = context.propose(context.coordinator.delete(new GroupRequest.Delete(group)));
      assertThat(decision.outcome() instanceof Decision.Granted)
          .isEqualTo(!before.isEmpty() && !before.hasActiveMembers());
      if (decision.outcome() instanceof Decision.Granted) {
        assertThat(group(group).isEmpty()).isTrue();
        generations.remove(group);
        before
            .members()
            .keySet()
            .forEach(member ->
                positionModel.onDecision(group + member, Map.of(), decision, Optional.empty()));
      }
    }

    private void changeTopics() {
      switch (random.nextInt(4)) {
        case 0 -> context.withTopic("c", 1 + random.nextInt(4));
        case 1 -> context.deleteTopic("c");
        case 2 -> context.withTopic("a", context.findByName("a").orElseThrow().partitions() + 1);
        default -> context.setMetadataStale(random.nextBoolean());
      }
    }

    /**
     * Proposes a decision, and asserts that it does not lower or remove a committed offset, except
     * for deleted topics.
     */
    private <T> Decision<T> proposeAndVerify(Supplier<Decision<T>> decide) {
      Map<String, Group> before = groups();
      Decision<T> decision = context.propose(decide.get());
      Map<String, Group> intermediate = new TreeMap<>(before);
      for (GroupRecord record : decision.records()) {
        Group group = intermediate.getOrDefault(record.group(), Group.empty(record.group()));
        intermediate.put(record.group(), group.with(List.of(record)));
        checkOwners(intermediate.get(record.group()));
      }
      Map<String, Group> after = groups();
      before.forEach((name, group) ->
          group
              .offsets()
              .forEach((partition, old) -> {
                if (context.findById(partition.topicId()).isPresent()) {
                  assertThat(after.get(name).offset(partition).orElseThrow().offset())
                      .as("committed offset of %s in %s", name, partition)
                      .isGreaterThanOrEqualTo(old.offset());
                }
              }));
      return decision;
    }

    private void checkInvariants() {
      for (Group group : groups().values()) {
        checkOwners(group);
        int lastGeneration = generations.getOrDefault(group.name(), 0);
        assertThat(group.generation()).isGreaterThanOrEqualTo(lastGeneration);
        generations.put(group.name(), group.generation());
      }
    }

    /**
     * Asserts that no partition has two owners. This must also hold between the records of one
     * decision, because they may be split across proposals.
     */
    private static void checkOwners(Group group) {
      Set<TopicPartition> owned = new HashSet<>();
      for (Member member : group.members().values()) {
        member
            .owned()
            .forEach((partition, ownership) -> {
              assertThat(owned.add(partition)).as("%s has a single owner", partition).isTrue();
              assertThat(ownership.epoch()).isLessThanOrEqualTo(group.generation());
            });
      }
    }

    private void checkApplied() throws Exception {
      Map<String, Group> applied = new TreeMap<>();
      context.table.groups().forEach(group -> applied.put(group.name(), group));
      assertThat(applied).isEqualTo(groups());
      if (random.nextInt(10) > 0) {
        return;
      }
      byte[] checkpoint = context.table.capture().toBytes();
      GroupTable loaded = new GroupTable();
      loaded.load(checkpoint);
      assertThat(loaded.capture().toBytes()).isEqualTo(checkpoint);
      loaded.groups().forEach(group -> assertThat(group).isEqualTo(applied.get(group.name())));
    }

    /**
     * Asserts that, once faults stop, every partition of topic "a" gets an owner and all
     * revocations complete.
     */
    private void assertConverges() {
      context.setMetadataStale(false);
      context.apply();
      for (int round = 0; round < 6; round++) {
        for (String group : List.of("g0", "g1")) {
          for (int i = 0; i < 3; i++) {
            context.poll(HttpGroupTestContext.pollRequest(group, "m" + i, "a"), 1);
          }
        }
        context.nowMs += 10_000;
        context.applyNow(context.tick());
        checkInvariants();
      }
      for (Group group : groups().values()) {
        Set<TopicPartition> owned = new TreeSet<>();
        group.members().values().stream()
            .filter(Member::active)
            .forEach(member -> owned.addAll(member.owned().keySet()));
        int partitions = context.findByName("a").orElseThrow().partitions();
        assertThat(
                owned.stream().filter(p -> p.topicId().equals(context.findByName("a").get().id())))
            .hasSize(partitions);
        assertThat(
                group.members().values().stream()
                    .flatMap(m -> m.owned().values().stream())
                    .filter(Ownership::revoking))
            .isEmpty();
      }
    }

    private Group group(String name) {
      return context.coordinator.latestView().group(name).orElse(Group.empty(name));
    }

    private Map<String, Group> groups() {
      Map<String, Group> groupsByName = new TreeMap<>();
      context
          .coordinator
          .latestView()
          .groups()
          .forEach(group -> groupsByName.put(group.name(), group));
      return groupsByName;
    }
  }
}
