package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.classic.ClassicGroupError;
import io.ottla.state.group.classic.ClassicReply;
import io.ottla.state.group.classic.ClassicReply.Joined;
import io.ottla.state.group.classic.ClassicReply.Synced;
import io.ottla.state.group.classic.ClassicReply.Ticket;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.ClassicRequest.Heartbeat;
import io.ottla.state.group.classic.ClassicRequest.Leave;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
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
 * Members of one classic group that join, commit, fall silent, leave, restart and repeat old
 * requests, while the log refuses decisions and coordinators change. A client learns an answer only
 * when it is applied.
 */
class RandomClassicGroupsTest {
  private static final int STEPS = 250;
  private static final int MEMBERS = 5;

  @Test
  void noPartitionHasTwoOwnersNoCommitIsLostAndTheGroupSettles() {
    Seeds.tryEach(
        seed -> {
          Run run = new Run(seed);
          try {
            run.chaos();
            run.settle();
          } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(String.join("\n", run.history), e);
          }
        });
  }

  private static final class Run {
    private final ClassicWorld world = new ClassicWorld();
    private final Random random;
    private final List<Actor> actors = new ArrayList<>();
    private final List<String> history = new ArrayList<>();

    /** Who was told that a partition is its own, by generation and partition. */
    private final Map<String, String> owners = new HashMap<>();

    /** Who leads, by generation. */
    private final Map<Integer, String> leaders = new HashMap<>();

    private final Map<Integer, Long> committed = new TreeMap<>();
    private final List<ClassicRequest> sent = new ArrayList<>();
    private int newestTold;
    private long nextOffset;

    Run(long seed) {
      random = new Random(seed);
      for (int i = 0; i < MEMBERS; i++) {
        actors.add(new Actor(this, "a" + i, random.nextInt(3) == 0));
      }
    }

    void chaos() {
      for (int i = 0; i < STEPS; i++) {
        Actor actor = actors.get(random.nextInt(actors.size()));
        switch (random.nextInt(24)) {
          case 0 -> actor.restart();
          case 1 -> actor.leave();
          case 2 -> world.nowMs += random.nextInt(8_000);
          case 3 -> repeatOld();
          case 4 -> {
            if (random.nextInt(3) == 0) {
              note("refuse");
              world.refuse();
            }
          }
          case 5 -> {
            if (random.nextInt(3) == 0) {
              note("fail over");
              world.failOver();
            }
          }
          case 6, 7, 8 -> world.tick();
          case 9, 10, 11, 12 -> world.apply(random.nextInt(world.pending() + 1));
          default -> actor.step();
        }
        world.nowMs += random.nextInt(300);
        checkCommits();
      }
    }

    /** Without faults, all members get their partitions soon, and keep them. */
    void settle() {
      note("settle");
      for (int i = 0; i < 200; i++) {
        turn();
      }
      int generation = actors.getFirst().generation;
      for (int i = 0; i < 50; i++) {
        turn();
      }
      List<Integer> all = new ArrayList<>();
      for (Actor actor : actors) {
        assertThat(actor.generation).as("generation of %s", actor.name).isEqualTo(generation);
        assertThat(actor.isStable()).as("%s is stable", actor.name).isTrue();
        all.addAll(actor.partitions);
      }
      assertThat(all).containsExactlyInAnyOrder(0, 1, 2, 3);
      checkCommits();
    }

    private void turn() {
      world.nowMs += 250;
      world.tick();
      for (Actor actor : actors) {
        actor.step();
        world.apply(world.pending());
      }
    }

    /** An old request arrives again; nobody waits for its answer. */
    private void repeatOld() {
      if (sent.isEmpty()) {
        return;
      }
      ClassicRequest old = sent.get(random.nextInt(sent.size()));
      note("repeat " + old);
      send(old instanceof ClassicRequest.Join join ? withNewId(join) : old);
    }

    /** The server makes an id for each request to join, so no id is given twice. */
    private ClassicRequest.Join withNewId(ClassicRequest.Join old) {
      return new ClassicRequest.Join(
          old.group(),
          old.caller(),
          world.newId("m"),
          old.idFirst(),
          old.client(),
          old.protocolType(),
          old.protocols());
    }

    Object send(ClassicRequest request) {
      if (sent.size() < 1_000) {
        sent.add(request);
      }
      var classic = world.coordinators.classic();
      return switch (request) {
        case ClassicRequest.Join join -> told(classic.join(join, world, world.nowMs));
        case ClassicRequest.Sync sync -> told(classic.sync(sync, world, world.nowMs));
        case Heartbeat heartbeat -> told(classic.heartbeat(heartbeat, world, world.nowMs));
        case Leave leave -> told(classic.leave(leave, world, world.nowMs));
        case ClassicRequest.Commit commit -> commit(commit);
      };
    }

    private Object commit(ClassicRequest.Commit commit) {
      Decision<?> decision = world.coordinators.classic().commit(commit, world, world.nowMs);
      boolean isAccepted =
          ((Decision.Granted<?>) decision.outcome()).value() instanceof ClassicReply.Ready<?>;
      if (isAccepted && commit.generation() >= 0) {
        assertThat(commit.generation()).as("a commit of the past").isEqualTo(newestTold);
      }
      world.decided(
          decision,
          () -> {
            if (isAccepted) {
              commit.offsets().forEach((p, o) -> committed.put(p.partition(), o.offset()));
            }
          });
      return ((Decision.Granted<?>) decision.outcome()).value();
    }

    /** Returns an answer, with everything that it rests on in the log, or empty if that fails. */
    Object told(Decision<?> decision) {
      int term = world.term;
      Object value = world.decided(decision, () -> {});
      if (decision.sequence() > world.appliedUpTo) {
        if (random.nextInt(20) == 0) {
          world.refuse();
        } else {
          world.apply(world.pending());
        }
      }
      return term == world.term ? value : Optional.empty();
    }

    void tellOwner(String who, int generation, int partition) {
      newestTold = Math.max(newestTold, generation);
      String before = owners.putIfAbsent(generation + ":" + partition, who);
      assertThat(before == null || before.equals(who))
          .as("partition %d of generation %d: %s and %s", partition, generation, before, who)
          .isTrue();
    }

    void tellLeader(String who, int generation) {
      newestTold = Math.max(newestTold, generation);
      String before = leaders.putIfAbsent(generation, who);
      assertThat(before == null || before.equals(who))
          .as("leaders of generation %d: %s and %s", generation, before, who)
          .isTrue();
    }

    private void checkCommits() {
      committed.forEach(
          (partition, offset) -> assertThat(world.committed(partition)).isEqualTo(offset));
    }

    void note(String what) {
      history.add(world.nowMs + " " + what);
      if (history.size() > 60) {
        history.removeFirst();
      }
    }
  }

  /** A client that follows the protocol, as Kafka's clients do. */
  private static final class Actor {
    private final Run run;
    private final String name;
    private final Optional<String> instance;
    private String memberId = "";
    private Optional<Ticket> ticket = Optional.empty();
    private int ticketTerm;
    private Optional<Joined> place = Optional.empty();
    private boolean isStable;
    private int generation = -1;
    private List<Integer> partitions = List.of();

    Actor(Run run, String name, boolean isStatic) {
      this.run = run;
      this.name = name;
      this.instance = isStatic ? Optional.of(name) : Optional.empty();
    }

    boolean isStable() {
      return isStable;
    }

    void restart() {
      run.note(name + " restarts");
      memberId = "";
      reset();
    }

    private void reset() {
      ticket = Optional.empty();
      place = Optional.empty();
      isStable = false;
      generation = -1;
      partitions = List.of();
    }

    void leave() {
      run.note(name + " leaves");
      run.send(new Leave(ClassicWorld.GROUP, List.of(new RequestingMember(memberId, instance))));
      memberId = "";
      reset();
    }

    void step() {
      if (ticket.isPresent() && ticketTerm != run.world.term) {
        reset();
      }
      long nowMs = run.world.nowMs;
      var classic = run.world.coordinators.classic();
      if (isStable) {
        work();
      } else if (place.isPresent()) {
        take(
            ticket.isPresent()
                ? run.told(classic.synced(ticket.get(), run.world, nowMs))
                : run.send(ClassicWorld.syncing(place.get(), instance)));
      } else if (ticket.isPresent()) {
        take(run.told(classic.joined(ticket.get(), run.world, nowMs)));
      } else {
        String[] protocols =
            run.random.nextBoolean() ? new String[] {"sticky", "range"} : new String[] {"range"};
        take(run.send(run.world.joining(memberId, instance, protocols)));
      }
    }

    private void work() {
      RequestingMember caller = new RequestingMember(memberId, instance);
      Object answer =
          partitions.isEmpty() || run.random.nextBoolean()
              ? run.send(new Heartbeat(ClassicWorld.GROUP, caller, generation))
              : run.send(
                  ClassicWorld.committing(
                      caller, generation, partitions.getFirst(), ++run.nextOffset));
      if (answer instanceof ClassicReply.Refused<?>(ClassicGroupError refusal)) {
        refused(refusal);
      }
    }

    private void take(Object answer) {
      run.note(name + " " + memberId + " is told " + answer);
      switch (answer) {
        case ClassicReply.Waiting<?> waiting -> {
          ticket = Optional.of(waiting.ticket());
          ticketTerm = run.world.term;
          memberId = waiting.ticket().member().memberId();
        }
        case ClassicReply.Ready<?>(Joined joined) -> {
          reset();
          memberId = joined.memberId();
          generation = joined.generation();
          place = Optional.of(joined);
          if (joined.leader().equals(memberId)) {
            run.tellLeader(instance.orElse(memberId), generation);
          }
        }
        case ClassicReply.Ready<?>(Synced synced) -> {
          ticket = Optional.empty();
          isStable = true;
          partitions = ClassicWorld.partitions(synced.assignment());
          partitions.forEach(one -> run.tellOwner(instance.orElse(memberId), generation, one));
        }
        case ClassicReply.Refused<?>(ClassicGroupError refusal) -> refused(refusal);
        default -> reset();
      }
    }

    private void refused(ClassicGroupError refusal) {
      reset();
      switch (refusal) {
        case MEMBER_ID_REQUIRED -> memberId = "m-" + run.world.lastId();
        case UNKNOWN_MEMBER, OTHER_GENERATION, FENCED_INSTANCE -> memberId = "";
        case REBALANCING -> {}
        default -> throw new AssertionError(name + ": " + refusal);
      }
    }
  }
}
