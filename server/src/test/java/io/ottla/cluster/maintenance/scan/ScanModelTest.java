package io.ottla.cluster.maintenance.scan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.Scan;
import io.ottla.state.queue.ScanRules;
import io.ottla.state.queue.TestQueueViews;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares scanned queues with a model, under lost, late and repeated scans, changed filters,
 * resets, redrives, retention, failovers, splits and a shortage of memory or time.
 */
class ScanModelTest {
  private final long firstSeed = Seeds.current();

  @Tag("merge")
  @Test
  void queuesDeliverExactlyTheirMatchesInKeyOrder() {
    run(4);
  }

  @Tag("soak")
  @Test
  void queuesMatchTheModelForManySeeds() {
    run(200);
  }

  private void run(int seeds) {
    for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
      assertThatCode(new Model(seed)::run).as("seed %s", seed).doesNotThrowAnyException();
    }
  }

  private static final class ModelQueue {
    final long id;
    final boolean orderedByKey;
    final TreeSet<Long> unfinished = new TreeSet<>();
    final Set<Long> redriven = new HashSet<>();
    final List<Long> delivered = new ArrayList<>();
    final Map<String, Long> lastDeliveredByKey = new HashMap<>();
    String filterKey;
    boolean excludesKey;

    ModelQueue(long id) {
      this.id = id;
      this.orderedByKey = id % 2 == 0;
    }

    ScanRules rules() {
      return new ScanRules(
          "key %s '%s'".formatted(excludesKey ? "!=" : "==", filterKey), orderedByKey);
    }

    boolean matches(String key) {
      return filterKey.equals(key) != excludesKey;
    }
  }

  private static final class Model {
    private static final List<AckType> ACKS =
        List.of(AckType.ACCEPT, AckType.ACCEPT, AckType.ACCEPT, AckType.RELEASE, AckType.REJECT);

    private final Random random;
    private final boolean hasAmpleMemory;
    private final ScannedPartition partition;
    private final List<ModelQueue> queues = new ArrayList<>();
    private final List<Scan> earlierScans = new ArrayList<>();

    Model(long seed) {
      random = new Random(seed);
      hasAmpleMemory = seed % 2 == 0;
      partition = new ScannedPartition(hasAmpleMemory ? 1 << 24 : 16_000);
    }

    void run() throws IOException {
      for (int id = 1; id <= 4; id++) {
        queues.add(new ModelQueue(id));
        chooseFilter(queues.getLast());
        reset(queues.getLast());
      }
      for (int step = 0; step < 1500; step++) {
        partition.nowMs += random.nextInt(30);
        partition.tickNanos = random.nextBoolean() ? 0 : random.nextInt(30_000_000);
        partition.owner = random.nextInt(2);
        step(queues.get(random.nextInt(queues.size())));
      }
      for (ModelQueue queue : queues) {
        partition.nowMs += 60_000;
        for (long offset : partition.drain(queue.id)) {
          checkDelivery(queue, offset);
          queue.unfinished.remove(offset);
        }
        assertThat(queue.unfinished).as("undelivered").isEmpty();
        assertThat(partition.counts(queue.id).unfinished()).isZero();
      }
      partition.trim(partition.log.size());
      assertThat(partition.heapBytes()).isZero();
    }

    private void step(ModelQueue queue) throws IOException {
      switch (random.nextInt(10)) {
        case 0, 1 -> publish();
        case 2, 3 -> scanUnreliably();
        case 4, 5 -> take(queue);
        case 6, 7, 8 -> acknowledge(queue);
        default -> disturb(queue);
      }
    }

    private void disturb(ModelQueue queue) throws IOException {
      switch (random.nextInt(12)) {
        case 0 -> reset(queue);
        case 1, 2 -> changeFilter(queue);
        case 3, 4 -> redrive(queue);
        case 5 -> partition.failOver(random.nextBoolean());
        case 6 -> {
          partition.trim(
              Math.min(partition.log.size(), partition.startOffset + random.nextInt(30)));
          queues.forEach(each -> each.unfinished.headSet(partition.startOffset).clear());
        }
        case 7 -> checkProgress(queue);
        default -> {}
      }
    }

    private void publish() {
      long offset = partition.log.size();
      String key = random.nextInt(10) == 0 ? null : "k" + random.nextInt(1 + random.nextInt(12));
      partition.schedule(key, random.nextInt(8) == 0 ? partition.nowMs + random.nextInt(3000) : 0);
      queues.forEach(queue -> expectFrom(queue, offset));
    }

    private void expectFrom(ModelQueue queue, long firstOffset) {
      queue.unfinished.tailSet(firstOffset).clear();
      for (long offset = firstOffset; offset < partition.log.size(); offset++) {
        if (queue.matches(keyAt(offset))) {
          queue.unfinished.add(offset);
        }
      }
    }

    private String keyAt(long offset) {
      return partition.log.get((int) offset).key();
    }

    private void scanUnreliably() throws IOException {
      for (Scan scan : partition.planScans(random.nextInt(4) == 0)) {
        earlierScans.add(scan);
        if (random.nextBoolean()) {
          partition.apply(0, scan);
        }
      }
      if (!earlierScans.isEmpty()) {
        int age = random.nextInt(Math.min(earlierScans.size(), 8));
        partition.apply(0, earlierScans.reversed().get(age));
      }
    }

    private void take(ModelQueue queue) throws IOException {
      for (long offset : partition.take(queue.id, 1 + random.nextInt(5))) {
        checkDelivery(queue, offset);
        queue.delivered.add(offset);
      }
    }

    private void checkDelivery(ModelQueue queue, long offset) {
      assertThat(queue.unfinished.contains(offset)).as("%s is expected", offset).isTrue();
      assertThat(partition.log.get((int) offset).dueMs()).isLessThanOrEqualTo(partition.nowMs);
      String key = keyAt(offset);
      if (!queue.orderedByKey || key == null) {
        return;
      }
      Long previous = queue.lastDeliveredByKey.put(key, offset);
      if (previous != null && previous != offset) {
        assertThat(queue.unfinished.contains(previous)).as("%s holds the key", previous).isFalse();
      }
      assertThat(queue.unfinished.headSet(offset))
          .as("earlier events of the key")
          .noneMatch(earlier -> key.equals(keyAt(earlier)) && !queue.redriven.contains(earlier));
    }

    private void acknowledge(ModelQueue queue) throws IOException {
      if (queue.delivered.isEmpty()) {
        return;
      }
      long offset = queue.delivered.removeLast();
      AckType type = ACKS.get(random.nextInt(ACKS.size()));
      if (partition.ack(queue.id, type, offset) && type != AckType.RELEASE) {
        queue.unfinished.remove(offset);
        queue.lastDeliveredByKey.remove(keyAt(offset));
      }
    }

    /** With enough memory, every match is tracked, and all but one of each key are blocked. */
    private void checkProgress(ModelQueue queue) throws IOException {
      if (hasAmpleMemory) {
        partition.scan();
        Set<String> keys = new HashSet<>();
        long blocked =
            queue.unfinished.stream()
                .map(this::keyAt)
                .filter(key -> queue.orderedByKey && key != null && !keys.add(key))
                .count();
        assertThat(partition.counts(queue.id).unfinished()).isEqualTo(queue.unfinished.size());
        assertThat(partition.counts(queue.id).scanOrNone().blocked()).isEqualTo(blocked);
      }
    }

    private void redrive(ModelQueue queue) throws IOException {
      var dead = partition.query(queue.id, TestQueueViews::deadLetters);
      for (long offset : ScannedPartition.offsetsOf(dead)) {
        if (partition.ack(queue.id, AckType.REDRIVE, offset)) {
          queue.redriven.add(offset);
          if (queue.matches(keyAt(offset))) {
            queue.unfinished.add(offset);
          }
        }
      }
    }

    private void chooseFilter(ModelQueue queue) {
      queue.filterKey = "k" + random.nextInt(4);
      queue.excludesKey = random.nextBoolean();
    }

    /** The count of unscanned events reveals the position only if none was redriven. */
    private void changeFilter(ModelQueue queue) throws IOException {
      if (queue.redriven.isEmpty()) {
        chooseFilter(queue);
        partition.open(queue.id, queue.rules().filter(), queue.orderedByKey);
        expectFrom(
            queue, partition.log.size() - partition.counts(queue.id).scanOrNone().unscanned());
      }
    }

    private void reset(ModelQueue queue) throws IOException {
      long offset = random.nextLong(partition.startOffset, partition.log.size() + 1L);
      partition.apply(
          queue.id,
          new QueueCommand.Open(offset, true, QueueState.NEVER, partition.owner, queue.rules()));
      queue.unfinished.clear();
      queue.redriven.clear();
      queue.lastDeliveredByKey.clear();
      expectFrom(queue, offset);
    }
  }
}
