package io.ottla.state.group;

import static io.ottla.state.group.World.manual;
import static io.ottla.state.group.World.polling;
import static io.ottla.state.group.World.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * A partition loses its last events now and then, and gives their offsets to new ones. Its consumer
 * gets every event that stays, wherever it kept its position.
 */
class LostEndTest {
  private static final String GROUP = "g";
  private static final String ME = "1";

  private final World world = new World().topic("t", 1);
  private final TopicPartition partition = world.partition("t", 0);
  private final Log log = new Log();
  private final Set<Integer> received = new HashSet<>();
  private long given;

  /** A partition's events, each with a number of its own and the epoch that appended it. */
  private static final class Log implements LogBounds {
    private final List<Integer> events = new ArrayList<>();
    private final List<Integer> epochs = new ArrayList<>();
    private int leaderEpoch = 1;
    private int appended;

    void append(int count) {
      for (int i = 0; i < count; i++) {
        events.add(appended++);
        epochs.add(leaderEpoch);
      }
    }

    void lose(int count) {
      events.subList(events.size() - count, events.size()).clear();
      epochs.subList(epochs.size() - count, epochs.size()).clear();
    }

    @Override
    public Optional<Bounds> of(TopicPartition partition) {
      return Optional.of(new Bounds(0, events.size()));
    }

    @Override
    public int epochBefore(TopicPartition partition, long offset) {
      return offset == 0 ? UNKNOWN_EPOCH : epochs.get((int) offset - 1);
    }

    @Override
    public OptionalLong endOfEpoch(TopicPartition partition, int leaderEpoch) {
      return OptionalLong.of(epochs.stream().filter(epoch -> epoch <= leaderEpoch).count());
    }
  }

  @Test
  void everyEventThatStaysIsReceived() {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    for (int run = 0; run < 1_000; run++) {
      LostEndTest one = new LostEndTest();
      one.consume(random);
      assertThat(one.received).as("seed %d, run %d", seed, run).containsAll(one.log.events);
      assertThat(one.given).as("given again, seed %d, run %d", seed, run).isZero();
    }
  }

  private void consume(Random random) {
    boolean namesCursors = random.nextBoolean();
    Optional<Cursor> cursor = Optional.empty();
    for (int step = 0; step < 60; step++) {
      switch (random.nextInt(10)) {
        case 0, 1, 2 -> log.append(random.nextInt(5));
        case 3 -> anotherLeader();
        case 4 -> {
          log.lose(random.nextInt(1 + Math.min(6, log.events.size())));
          anotherLeader();
        }
        case 5, 6 -> cursor.ifPresent(this::commit);
        default -> {
          Optional<Cursor> named = namesCursors ? cursor : Optional.empty();
          cursor = Optional.of(poll(named, random.nextInt(4)).cursor());
        }
      }
    }
    Delivered last = poll(namesCursors ? cursor : Optional.empty(), Integer.MAX_VALUE);
    given = 0;
    poll(namesCursors ? Optional.of(last.cursor()) : Optional.empty(), Integer.MAX_VALUE);
  }

  private void anotherLeader() {
    log.leaderEpoch++;
    world.failOver();
  }

  private void commit(Cursor cursor) {
    var request = new GroupRequest.CommitCursor(GROUP, ME, cursor);
    world.granted(world.coordinator.commit(request, world, log, world.nowMs));
  }

  /** Polls as the broker does: a position is compared with the log before the first read. */
  private Delivered poll(Optional<Cursor> cursor, int events) {
    GroupRequest.Poll request = manual(polling(GROUP, ME, "t"));
    GroupRequest.Poll polling = cursor.map(after -> with(request, after)).orElse(request);
    PollPlan plan = world.granted(world.coordinator.poll(polling, world, log, world.nowMs));
    if (!plan.starts().isEmpty()) {
      var starts = Map.of(partition, 0L);
      plan = world.granted(world.coordinator.started(plan, starts, log, world.nowMs));
    }
    long planned = plan.positions().get(partition);
    long position = log.stillIs(partition, planned, plan.leaderEpochs().get(partition));
    long next = Math.min(position + events, log.events.size());
    received.addAll(log.events.subList((int) position, (int) next));
    given += next - position;
    Map<TopicPartition, Long> reached =
        position == planned && next == position ? Map.of() : Map.of(partition, next);
    return world.granted(world.coordinator.delivered(plan, reached, log, world.nowMs));
  }
}
