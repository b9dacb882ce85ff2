package io.ottla.state.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.classic.ClassicGroupError;
import io.ottla.state.group.classic.ClassicReply;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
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
 * Members of Kafka's consumer protocol that join, fall silent, leave, restart and lose answers,
 * while the log refuses decisions and coordinators change.
 */
class RandomConsumerGroupsTest {
  private static final int STEPS = 300;
  private static final int MEMBERS = 5;

  @Test
  void noPartitionHasTwoReadersAndTheGroupSettles() {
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
    private boolean isCalm;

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
          case 0 -> actor.crash();
          case 1 -> actor.leave(ConsumerRequest.LEAVES);
          case 2 -> actor.leave(ConsumerRequest.GOES_AWAY);
          case 3 -> world.nowMs += random.nextInt(60_000);
          case 4 -> world.refuse();
          case 5 -> world.failOver();
          case 6, 7, 8 -> world.tick();
          default -> actor.step();
        }
        world.nowMs += random.nextInt(300);
      }
    }

    void settle() {
      isCalm = true;
      note("settle");
      for (int i = 0; i < 300; i++) {
        world.nowMs += 500;
        world.tick();
        world.apply(world.pending());
        actors.forEach(Actor::step);
      }
      List<Integer> all = new ArrayList<>();
      for (Actor actor : actors) {
        assertThat(actor.target).as("%s has nothing to do", actor.name).isEmpty();
        actor.owned.forEach(one -> all.add(one.partition()));
        assertThat(actor.owned.size()).as("share of %s", actor.name).isLessThanOrEqualTo(1);
      }
      assertThat(all).containsExactlyInAnyOrder(0, 1, 2, 3);
    }

    void note(String what) {
      history.add(world.nowMs + " " + what);
      if (history.size() > 60) {
        history.removeFirst();
      }
    }
  }

  /**
   * A client that lets go of what it may not keep, and only then takes what is new. It sends
   * heartbeats meanwhile, and says what it owns when it has finished.
   */
  private static final class Actor {
    private final Run run;
    private final String name;
    private final Optional<String> instance;
    private String id;
    private int epoch;
    private Set<TopicPartition> owned = new TreeSet<>();
    private Optional<Set<TopicPartition>> sent = Optional.empty();
    private Optional<Set<TopicPartition>> target = Optional.empty();

    /** The newest assignment. The member does nothing if it is told the same again. */
    private Set<TopicPartition> lastTarget = Set.of();

    /** What the member takes at the moment, which may last for many heartbeats. */
    private Optional<Set<TopicPartition>> taking = Optional.empty();

    /** Whether the member has taken something since it last said what it owns. */
    private boolean hasNews;

    /** The assignment in the coordinator's last answer, even if this answer was lost. */
    private Set<TopicPartition> told = Set.of();

    /** The coordinator that has given this answer. */
    private int toldTerm;

    /** The partitions of which no coordinator can know that the member takes them. */
    private final Set<TopicPartition> hidden = new TreeSet<>();

    private long seenMs;

    /** Whether the member was silent for so long that its partitions may be others'. */
    private boolean isLost;

    Actor(Run run, String name, boolean isStatic) {
      this.run = run;
      this.name = name;
      this.instance = isStatic ? Optional.of(name) : Optional.empty();
      this.id = run.world.newId(name);
    }

    void crash() {
      run.note(name + " crashes");
      id = run.world.newId(name);
      reset();
    }

    private void reset() {
      epoch = ConsumerRequest.JOINS;
      owned = new TreeSet<>();
      sent = Optional.empty();
      target = Optional.empty();
      taking = Optional.empty();
      lastTarget = Set.of();
      hidden.clear();
      hasNews = false;
      isLost = false;
    }

    private boolean isAlive() {
      return !isLost && run.world.nowMs - seenMs < ConsumerCoordinator.SESSION_MS;
    }

    void leave(int how) {
      run.note(name + " leaves " + how);
      if (epoch > 0) {
        request(how, Optional.empty());
      }
      id = run.world.newId(name);
      reset();
    }

    private ClassicReply<ConsumerHeartbeatResult> request(
        int asked, Optional<Set<TopicPartition>> reported) {
      var metadata = new ConsumerMetadata(name, "h", instance, 600_000, false);
      boolean isFull = asked == ConsumerRequest.JOINS || sent.isEmpty();
      var request =
          new ConsumerRequest(
              ClassicWorld.GROUP,
              id,
              asked,
              metadata,
              isFull ? Optional.of(List.of("t")) : Optional.empty(),
              reported);
      Decision<ClassicReply<ConsumerHeartbeatResult>> decision =
          run.world.coordinators.consumer().heartbeat(request, run.world, run.world.nowMs);
      isLost = asked > 0 && !isAlive();
      seenMs = run.world.nowMs;
      return run.world.now(decision);
    }

    void step() {
      if (taking.isPresent() && (run.isCalm || run.random.nextInt(4) == 0)) {
        take(taking.get());
        return;
      }
      if (taking.isEmpty() && target.isPresent() && run.random.nextInt(3) > 0) {
        taking = target;
        target = Optional.empty();
        return;
      }
      boolean isNews = hasNews || sent.isEmpty();
      Set<TopicPartition> reported = new TreeSet<>(owned);
      ClassicReply<ConsumerHeartbeatResult> reply =
          request(epoch, isNews ? Optional.of(reported) : Optional.empty());
      noteWhatIsHidden(reply);
      if (!run.isCalm && run.random.nextInt(10) == 0) {
        run.note(name + " gets no answer");
        sent = Optional.empty();
        return;
      }
      run.note(name + " " + id + " with " + text(reported) + " is told " + reply);
      switch (reply) {
        case ClassicReply.Ready<ConsumerHeartbeatResult>(ConsumerHeartbeatResult place) -> {
          sent = Optional.of(reported);
          hasNews = false;
          epoch = place.epoch();
          place
              .assigned()
              .filter(assigned -> !assigned.equals(lastTarget))
              .ifPresent(
                  assigned -> {
                    lastTarget = assigned;
                    target = Optional.of(assigned);
                  });
        }
        case ClassicReply.Refused<ConsumerHeartbeatResult>(ClassicGroupError refusal) -> {
          if (refusal == ClassicGroupError.STATE_UNKNOWN) {
            sent = Optional.empty();
            return;
          }
          assertThat(refusal)
              .isIn(
                  ClassicGroupError.UNKNOWN_MEMBER,
                  ClassicGroupError.FENCED_EPOCH,
                  ClassicGroupError.FENCED_INSTANCE,
                  ClassicGroupError.UNRELEASED_INSTANCE);
          reset();
        }
        case ClassicReply.Waiting<ConsumerHeartbeatResult> _ -> throw new AssertionError(reply);
      }
    }

    /**
     * A member that repeats exactly its assignment looks as if it had finished. The protocol has no
     * way to say that it is still taking an older one.
     */
    private void noteWhatIsHidden(ClassicReply<ConsumerHeartbeatResult> reply) {
      boolean looksFinished = owned.equals(told);
      boolean isRepeated = sent.isEmpty() || toldTerm != run.world.term;
      if (reply
          instanceof ClassicReply.Ready<ConsumerHeartbeatResult>(ConsumerHeartbeatResult place)) {
        told = place.assigned().orElse(told);
        toldTerm = run.world.term;
      }
      if (isRepeated && (looksFinished || owned.equals(told))) {
        taking.ifPresent(hidden::addAll);
        target.ifPresent(hidden::addAll);
      }
    }

    private void take(Set<TopicPartition> next) {
      taking = Optional.empty();
      hasNews = true;
      for (TopicPartition partition : next) {
        for (Actor other : run.actors) {
          boolean areAlive = isAlive() && other.isAlive();
          boolean isKnown = !hidden.contains(partition) && !other.hidden.contains(partition);
          assertThat(!other.equals(this) && areAlive && isKnown && other.owned.contains(partition))
              .as("%s takes %d, which %s has", name, partition.partition(), other.name)
              .isFalse();
        }
      }
      owned = new TreeSet<>(next);
      hidden.removeIf(one -> !next.contains(one) && !target.orElse(next).contains(one));
      run.note(name + " has " + text(owned));
      if (!owned.isEmpty()) {
        commit();
      }
    }

    /** A commit of an owner is taken, unless it has been silent for too long. */
    private void commit() {
      var commit =
          ClassicWorld.committing(
              new RequestingMember(id, instance), epoch, owned.iterator().next().partition(), 7);
      run.world.now(run.world.coordinators.commit(commit, run.world, run.world.nowMs));
    }

    private static String text(Set<TopicPartition> partitions) {
      return partitions.stream().map(TopicPartition::partition).toList().toString();
    }
  }
}
