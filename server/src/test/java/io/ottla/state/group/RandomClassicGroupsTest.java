package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.Heartbeat;
import io.ottla.state.group.classic.ClassicRequest.Leave;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.decision.Decision;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Randomized test of a classic group. Members join, commit, time out, leave, restart and replay old
 * requests, while proposals are rejected and the coordinator fails over. A client receives a
 * response only after the records it depends on are applied.
 */
class RandomClassicGroupsTest {
  private static final int STEPS = 250;
  private static final int MEMBERS = 5;

  @Test
  void groupConvergesWithoutDoubleOwnershipOrLostCommits() {
    Seeds.tryEach(
        8,
        seed -> {
          Simulation simulation = new Simulation(seed);
          try {
            simulation.runWithFaults();
            simulation.assertConverges();
          } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(String.join("\n", simulation.history), e);
          }
        });
  }

  private static final class Simulation {
    private final KafkaGroupTestContext context = new KafkaGroupTestContext();
    private final Random random;
    private final List<Client> clients = new ArrayList<>();
    private final List<String> history = new ArrayList<>();

    /** The member that was assigned each partition, keyed by {@code generation:partition}. */
    private final Map<String, String> owners = new HashMap<>();

    /** The group leader of each generation. */
    private final Map<Integer, String> leaders = new HashMap<>();

    private final Map<Integer, Long> expectedOffsets = new TreeMap<>();
    private final List<ClassicRequest> sentRequests = new ArrayList<>();
    private int latestGeneration;
    private long nextOffset;

    Simulation(long seed) {
      random = new Random(seed);
      for (int i = 0; i < MEMBERS; i++) {
        clients.add(new Client(this, "a" + i, random.nextInt(3) == 0));
      }
    }

    void runWithFaults() {
      for (int i = 0; i < STEPS; i++) {
        Client client = clients.get(random.nextInt(clients.size()));
        switch (random.nextInt(24)) {
          case 0 -> client.restart();
          case 1 -> client.leave();
          case 2 -> context.nowMs += random.nextInt(8_000);
          case 3 -> replayOldRequest();
          case 4 -> {
            if (random.nextInt(3) == 0) {
              trace("reject pending decisions");
              context.rejectPending();
            }
          }
          case 5 -> {
            if (random.nextInt(3) == 0) {
              trace("fail over");
              context.failOver();
            }
          }
          case 6, 7, 8 -> context.tick();
          case 9, 10, 11, 12 -> context.apply(random.nextInt(context.pendingCount() + 1));
          default -> client.step();
        }
        context.nowMs += random.nextInt(300);
        assertCommittedOffsets();
      }
    }

    /** Asserts that, once faults stop, the group reaches a complete and stable assignment. */
    void assertConverges() {
      trace("settle");
      for (int i = 0; i < 200; i++) {
        stepAllClients();
      }
      int generation = clients.getFirst().generation;
      for (int i = 0; i < 50; i++) {
        stepAllClients();
      }
      List<Integer> assigned = new ArrayList<>();
      for (Client client : clients) {
        assertThat(client.generation).as("generation of %s", client.name).isEqualTo(generation);
        assertThat(client.isStable()).as("%s is stable", client.name).isTrue();
        assigned.addAll(client.partitions);
      }
      assertThat(assigned).containsExactlyInAnyOrder(0, 1, 2, 3);
      assertCommittedOffsets();
    }

    private void stepAllClients() {
      context.nowMs += 250;
      context.tick();
      for (Client client : clients) {
        client.step();
        context.apply(context.pendingCount());
      }
    }

    /** Sends a duplicate of an earlier request and discards the response. */
    private void replayOldRequest() {
      if (sentRequests.isEmpty()) {
        return;
      }
      ClassicRequest original = sentRequests.get(random.nextInt(sentRequests.size()));
      trace("replay " + original);
      send(original instanceof ClassicRequest.Join join ? withNewId(join) : original);
    }

    /**
     * Copies a join request with a fresh member id, because the server generates a unique one for
     * each request.
     */
    private ClassicRequest.Join withNewId(ClassicRequest.Join original) {
      return new ClassicRequest.Join(
          original.group(),
          original.member(),
          context.newId("m"),
          original.requireKnownMemberId(),
          original.client(),
          original.protocolType(),
          original.protocols(),
          original.maxSubscriptionBytes());
    }

    Object send(ClassicRequest request) {
      if (sentRequests.size() < 1_000) {
        sentRequests.add(request);
      }
      var classic = context.coordinators.classic();
      return switch (request) {
        case ClassicRequest.Join join -> awaitResponse(classic.join(join, context, context.nowMs));
        case ClassicRequest.Sync sync -> awaitResponse(classic.sync(sync, context, context.nowMs));
        case Heartbeat heartbeat ->
            awaitResponse(classic.heartbeat(heartbeat, context, context.nowMs));
        case Leave leave -> awaitResponse(classic.leave(leave, context, context.nowMs));
        case ClassicRequest.Commit commit -> commit(commit);
      };
    }

    private Object commit(ClassicRequest.Commit commit) {
      Decision<?> decision = context.coordinators.classic().commit(commit, context, context.nowMs);
      boolean isAccepted =
          ((Decision.Granted<?>) decision.outcome()).value() instanceof KafkaGroupReply.Ready<?>;
      if (isAccepted && commit.generation() >= 0) {
        assertThat(commit.generation())
            .as("generation of an accepted commit")
            .isEqualTo(latestGeneration);
      }
      context.propose(
          decision,
          () -> {
            if (isAccepted) {
              commit.offsets().forEach((p, o) -> expectedOffsets.put(p.partition(), o.offset()));
            }
          });
      return ((Decision.Granted<?>) decision.outcome()).value();
    }

    /**
     * Applies the records that a decision depends on and returns its response. Occasionally rejects
     * the records instead, and returns an empty {@code Optional}.
     */
    Object awaitResponse(Decision<?> decision) {
      int term = context.term;
      Object value = context.propose(decision, () -> {});
      if (decision.sequence() > context.appliedUpTo) {
        if (random.nextInt(20) == 0) {
          context.rejectPending();
        } else {
          context.apply(context.pendingCount());
        }
      }
      return term == context.term ? value : Optional.empty();
    }

    void recordOwner(String member, int generation, int partition) {
      latestGeneration = Math.max(latestGeneration, generation);
      String previous = owners.putIfAbsent(generation + ":" + partition, member);
      assertThat(previous == null || previous.equals(member))
          .as(
              "owners of partition %d in generation %d: %s and %s",
              partition, generation, previous, member)
          .isTrue();
    }

    void recordLeader(String member, int generation) {
      latestGeneration = Math.max(latestGeneration, generation);
      String previous = leaders.putIfAbsent(generation, member);
      assertThat(previous == null || previous.equals(member))
          .as("leaders of generation %d: %s and %s", generation, previous, member)
          .isTrue();
    }

    private void assertCommittedOffsets() {
      expectedOffsets.forEach(
          (partition, offset) -> assertThat(context.committedOffset(partition)).isEqualTo(offset));
    }

    void trace(String message) {
      history.add(context.nowMs + " " + message);
      if (history.size() > 60) {
        history.removeFirst();
      }
    }
  }

  /** A simulated Kafka client that follows the classic protocol. */
  private static final class Client {
    private final Simulation simulation;
    private final String name;
    private final Optional<String> instanceId;
    private String memberId = "";
    private Optional<Ticket> ticket = Optional.empty();
    private int ticketTerm;
    private Optional<JoinResult> joinResult = Optional.empty();
    private boolean isStable;
    private int generation = -1;
    private List<Integer> partitions = List.of();

    Client(Simulation simulation, String name, boolean isStatic) {
      this.simulation = simulation;
      this.name = name;
      this.instanceId = isStatic ? Optional.of(name) : Optional.empty();
    }

    boolean isStable() {
      return isStable;
    }

    void restart() {
      simulation.trace(name + " restarts");
      memberId = "";
      reset();
    }

    private void reset() {
      ticket = Optional.empty();
      joinResult = Optional.empty();
      isStable = false;
      generation = -1;
      partitions = List.of();
    }

    void leave() {
      simulation.trace(name + " leaves");
      simulation.send(
          new Leave(
              KafkaGroupTestContext.GROUP, List.of(new RequestingMember(memberId, instanceId))));
      memberId = "";
      reset();
    }

    void step() {
      if (ticket.isPresent() && ticketTerm != simulation.context.term) {
        reset();
      }
      long nowMs = simulation.context.nowMs;
      var classic = simulation.context.coordinators.classic();
      if (isStable) {
        heartbeatOrCommit();
      } else if (joinResult.isPresent()) {
        handleResponse(
            ticket.isPresent()
                ? simulation.awaitResponse(
                    classic.pollSync(ticket.get(), simulation.context, nowMs))
                : simulation.send(KafkaGroupTestContext.syncRequest(joinResult.get(), instanceId)));
      } else if (ticket.isPresent()) {
        handleResponse(
            simulation.awaitResponse(classic.pollJoin(ticket.get(), simulation.context, nowMs)));
      } else {
        String[] protocols =
            simulation.random.nextBoolean()
                ? new String[] {"sticky", "range"}
                : new String[] {"range"};
        handleResponse(
            simulation.send(simulation.context.joinRequest(memberId, instanceId, protocols)));
      }
    }

    private void heartbeatOrCommit() {
      RequestingMember member = new RequestingMember(memberId, instanceId);
      Object response =
          partitions.isEmpty() || simulation.random.nextBoolean()
              ? simulation.send(new Heartbeat(KafkaGroupTestContext.GROUP, member, generation))
              : simulation.send(
                  KafkaGroupTestContext.commitRequest(
                      member, generation, partitions.getFirst(), ++simulation.nextOffset));
      if (response instanceof KafkaGroupReply.Rejected<?>(KafkaGroupError error)) {
        handleError(error);
      }
    }

    private void handleResponse(Object response) {
      simulation.trace(name + " " + memberId + " receives " + response);
      switch (response) {
        case KafkaGroupReply.Waiting<?> waiting -> {
          ticket = Optional.of(waiting.ticket());
          ticketTerm = simulation.context.term;
          memberId = waiting.ticket().member().memberId();
        }
        case KafkaGroupReply.Ready<?>(JoinResult joined) -> {
          reset();
          memberId = joined.memberId();
          generation = joined.generation();
          joinResult = Optional.of(joined);
          if (joined.leaderId().equals(memberId)) {
            simulation.recordLeader(instanceId.orElse(memberId), generation);
          }
        }
        case KafkaGroupReply.Ready<?>(SyncResult synced) -> {
          ticket = Optional.empty();
          isStable = true;
          partitions = KafkaGroupTestContext.decodeAssignment(synced.assignment());
          partitions.forEach(partition ->
              simulation.recordOwner(instanceId.orElse(memberId), generation, partition));
        }
        case KafkaGroupReply.Rejected<?>(KafkaGroupError error) -> handleError(error);
        default -> reset();
      }
    }

    private void handleError(KafkaGroupError error) {
      reset();
      switch (error) {
        case MEMBER_ID_REQUIRED -> memberId = "m-" + simulation.context.lastId();
        case UNKNOWN_MEMBER, ILLEGAL_GENERATION, FENCED_INSTANCE -> memberId = "";
        case REBALANCING -> {}
        default -> throw new AssertionError(name + ": " + error);
      }
    }
  }
}
