package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Randomized test of the Kafka consumer group protocol (KIP-848). Members join, time out, leave,
 * restart and lose responses, while proposals are rejected and the coordinator fails over.
 */
class RandomConsumerGroupsTest {
  private static final int STEPS = 300;
  private static final int MEMBERS = 5;

  @Test
  void groupConvergesWithoutDoubleOwnership() {
    Seeds.tryEach(
        6,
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
    private boolean faultsDisabled;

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
          case 0 -> client.crash();
          case 1 -> client.leave(ConsumerRequest.LEAVE_EPOCH);
          case 2 -> client.leave(ConsumerRequest.STATIC_LEAVE_EPOCH);
          case 3 -> context.nowMs += random.nextInt(60_000);
          case 4 -> context.rejectPending();
          case 5 -> context.failOver();
          case 6, 7, 8 -> context.tick();
          default -> client.step();
        }
        context.nowMs += random.nextInt(300);
      }
    }

    void assertConverges() {
      faultsDisabled = true;
      trace("settle");
      for (int i = 0; i < 300; i++) {
        context.nowMs += 500;
        context.tick();
        context.apply(context.pendingCount());
        clients.forEach(Client::step);
      }
      List<Integer> assigned = new ArrayList<>();
      for (Client client : clients) {
        assertThat(client.target).as("pending assignment of %s", client.name).isEmpty();
        client.owned.forEach(partition -> assigned.add(partition.partition()));
        assertThat(client.owned.size())
            .as("partitions owned by %s", client.name)
            .isLessThanOrEqualTo(1);
        if (!client.owned.isEmpty()) {
          assertThat(client.commit())
              .as("commit by %s", client.name)
              .isInstanceOf(KafkaGroupReply.Ready.class);
        }
      }
      assertThat(assigned).containsExactlyInAnyOrder(0, 1, 2, 3);
    }

    void trace(String message) {
      history.add(context.nowMs + " " + message);
      if (history.size() > 60) {
        history.removeFirst();
      }
    }
  }

  /**
   * A simulated client that releases revoked partitions before it acquires new ones. It keeps
   * sending heartbeats while it reconciles, and reports its owned partitions when it has finished.
   */
  private static final class Client {
    private final Simulation simulation;
    private final String name;
    private final Optional<String> instanceId;
    private final Optional<ServerAssignor> assignor;
    private String memberId;
    private int epoch;
    private Set<TopicPartition> owned = new TreeSet<>();
    private Optional<Set<TopicPartition>> lastReported = Optional.empty();
    private Optional<Set<TopicPartition>> target = Optional.empty();

    /** The latest assignment received. Receiving the same assignment again has no effect. */
    private Set<TopicPartition> lastTarget = Set.of();

    /** The assignment being reconciled, which may take many heartbeats. */
    private Optional<Set<TopicPartition>> reconciling = Optional.empty();

    /**
     * Whether a reconciliation has finished since the member last reported its owned partitions.
     */
    private boolean needsAck;

    /** The last assignment that the coordinator sent, even if the response was lost. */
    private Set<TopicPartition> lastAssignment = Set.of();

    /** The term of the coordinator that sent that response. */
    private int lastAssignmentTerm;

    /**
     * Partitions that the member is acquiring without any coordinator being able to detect it. They
     * are exempt from the single-owner check.
     */
    private final Set<TopicPartition> untracked = new TreeSet<>();

    private long lastHeartbeatMs;

    /** Whether the session has timed out, so that the partitions may have been reassigned. */
    private boolean sessionExpired;

    Client(Simulation simulation, String name, boolean isStatic) {
      this.simulation = simulation;
      this.name = name;
      this.instanceId = isStatic ? Optional.of(name) : Optional.empty();
      this.assignor =
          Optional.of(
                  simulation.random.nextBoolean() ? ServerAssignor.RANGE : ServerAssignor.UNIFORM)
              .filter(_ -> simulation.random.nextBoolean());
      this.memberId = simulation.context.newId(name);
    }

    void crash() {
      simulation.trace(name + " crashes");
      memberId = simulation.context.newId(name);
      reset();
    }

    private void reset() {
      epoch = ConsumerRequest.JOIN_EPOCH;
      owned = new TreeSet<>();
      lastReported = Optional.empty();
      target = Optional.empty();
      reconciling = Optional.empty();
      lastTarget = Set.of();
      untracked.clear();
      needsAck = false;
      sessionExpired = false;
    }

    private boolean isAlive() {
      return !sessionExpired
          && simulation.context.nowMs - lastHeartbeatMs < ConsumerCoordinator.SESSION_TIMEOUT_MS;
    }

    void leave(int leaveEpoch) {
      simulation.trace(name + " leaves with epoch " + leaveEpoch);
      if (epoch > 0) {
        heartbeat(leaveEpoch, Optional.empty());
      }
      memberId = simulation.context.newId(name);
      reset();
    }

    private KafkaGroupReply<ConsumerHeartbeatResult> heartbeat(
        int memberEpoch, Optional<Set<TopicPartition>> reported) {
      var metadata =
          new ConsumerMetadata(name, "h", instanceId, 600_000, false).withAssignor(assignor);
      boolean isFull = memberEpoch == ConsumerRequest.JOIN_EPOCH || lastReported.isEmpty();
      var request =
          new ConsumerRequest(
              KafkaGroupTestContext.GROUP,
              memberId,
              memberEpoch,
              metadata,
              isFull ? Optional.of(List.of("t")) : Optional.empty(),
              Optional.empty(),
              ConsumerRequest.ResolvedPattern.NONE,
              reported);
      Decision<KafkaGroupReply<ConsumerHeartbeatResult>> decision =
          simulation
              .context
              .coordinators
              .consumer()
              .heartbeat(request, simulation.context, simulation.context.nowMs);
      sessionExpired = memberEpoch > 0 && !isAlive();
      lastHeartbeatMs = simulation.context.nowMs;
      return simulation.context.applyNow(decision);
    }

    void step() {
      if (reconciling.isPresent()
          && (simulation.faultsDisabled || simulation.random.nextInt(4) == 0)) {
        finishReconciliation(reconciling.get());
        return;
      }
      if (reconciling.isEmpty() && target.isPresent() && simulation.random.nextInt(3) > 0) {
        reconciling = target;
        target = Optional.empty();
        return;
      }
      boolean reportOwned = needsAck || lastReported.isEmpty();
      Set<TopicPartition> reported = new TreeSet<>(owned);
      KafkaGroupReply<ConsumerHeartbeatResult> reply =
          heartbeat(epoch, reportOwned ? Optional.of(reported) : Optional.empty());
      updateUntracked(reply);
      if (!simulation.faultsDisabled && simulation.random.nextInt(10) == 0) {
        simulation.trace(name + " loses the response");
        lastReported = Optional.empty();
        return;
      }
      simulation.trace(
          name + " " + memberId + " owning " + format(reported) + " receives " + reply);
      switch (reply) {
        case KafkaGroupReply.Ready<ConsumerHeartbeatResult>(ConsumerHeartbeatResult result) -> {
          lastReported = Optional.of(reported);
          needsAck = false;
          epoch = result.epoch();
          result
              .assigned()
              .filter(assigned -> !assigned.equals(lastTarget))
              .ifPresent(assigned -> {
                lastTarget = assigned;
                target = Optional.of(assigned);
              });
        }
        case KafkaGroupReply.Rejected<ConsumerHeartbeatResult>(KafkaGroupError error) -> {
          if (error == KafkaGroupError.FULL_HEARTBEAT_REQUIRED) {
            lastReported = Optional.empty();
            return;
          }
          assertThat(error)
              .isIn(
                  KafkaGroupError.UNKNOWN_MEMBER,
                  KafkaGroupError.FENCED_EPOCH,
                  KafkaGroupError.FENCED_INSTANCE,
                  KafkaGroupError.UNRELEASED_INSTANCE);
          reset();
        }
        case KafkaGroupReply.Waiting<ConsumerHeartbeatResult> _ -> throw new AssertionError(reply);
      }
    }

    /**
     * Records the partitions that the coordinator cannot track. A member that re-reports exactly
     * its current assignment appears reconciled, because the protocol cannot express that it is
     * still reconciling an older one.
     */
    private void updateUntracked(KafkaGroupReply<ConsumerHeartbeatResult> reply) {
      boolean appearsReconciled = owned.equals(lastAssignment);
      boolean isRepeated = lastReported.isEmpty() || lastAssignmentTerm != simulation.context.term;
      if (reply
          instanceof
          KafkaGroupReply.Ready<ConsumerHeartbeatResult>(ConsumerHeartbeatResult result)) {
        lastAssignment = result.assigned().orElse(lastAssignment);
        lastAssignmentTerm = simulation.context.term;
      }
      if (isRepeated && (appearsReconciled || owned.equals(lastAssignment))) {
        reconciling.ifPresent(untracked::addAll);
        target.ifPresent(untracked::addAll);
      }
    }

    private void finishReconciliation(Set<TopicPartition> assignment) {
      reconciling = Optional.empty();
      needsAck = true;
      for (TopicPartition partition : assignment) {
        for (Client other : simulation.clients) {
          boolean bothAlive = isAlive() && other.isAlive();
          boolean isTracked =
              !untracked.contains(partition) && !other.untracked.contains(partition);
          assertThat(
                  !other.equals(this) && bothAlive && isTracked && other.owned.contains(partition))
              .as(
                  "%s acquires partition %d, which %s still owns",
                  name, partition.partition(), other.name)
              .isFalse();
        }
      }
      owned = new TreeSet<>(assignment);
      untracked.removeIf(partition ->
          !assignment.contains(partition) && !target.orElse(assignment).contains(partition));
      simulation.trace(name + " owns " + format(owned));
      if (!owned.isEmpty()) {
        commit();
      }
    }

    /** Commits an offset for an owned partition. During faults, the coordinator may reject it. */
    private KafkaGroupReply<?> commit() {
      var commit =
          KafkaGroupTestContext.commitRequest(
              new RequestingMember(memberId, instanceId),
              epoch,
              owned.iterator().next().partition(),
              7);
      return simulation.context.applyNow(
          simulation.context.coordinators.commit(
              commit, simulation.context, simulation.context.nowMs));
    }

    private static String format(Set<TopicPartition> partitions) {
      return partitions.stream().map(TopicPartition::partition).toList().toString();
    }
  }
}
