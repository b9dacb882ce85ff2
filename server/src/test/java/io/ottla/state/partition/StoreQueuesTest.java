package io.ottla.state.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.Verdict;
import io.ottla.state.queue.QueueTable.Delay;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StoreQueuesTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final QueueKey KEY = new QueueKey(TOPIC, 0, 7);

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final List<Entry> journal = new ArrayList<>();
  private final ReplayedStore steady = new ReplayedStore(journal);
  private final ReplayedStore cut = new ReplayedStore(journal);
  private long nowMs = 1_800_000_000_000L;

  @Test
  void aReplicaDecidesAsTheOthersDoThroughPowerCutsAndJumpsOfTheClock() throws IOException {
    cut.disk.createDirectoriesDurably(Path.of("/broker"));
    steady.restart();
    cut.restart();
    apply(
        new DataCommand.CreatePartition(
            TOPIC, "t", 0, new PartitionConfig(1 << 20, 86_400_000, -1, -1, false)));
    apply(new DataCommand.OfQueue(KEY, new QueueCommand.Open(0, false)));
    List<DeliveryRange> held = List.of();
    long given = 0;
    for (int step = 1; step <= 1500; step++) {
      nowMs += random.nextInt(100);
      switch (random.nextInt(40)) {
        case 0 -> cut.checkpoint();
        case 1 -> cut.cutPower(random);
        case 2 -> nowMs += 3_600_000;
        default -> {}
      }
      append();
      Verdict verdict =
          List.of(Verdict.ACCEPT, Verdict.RELEASE, Verdict.REJECT, Verdict.RENEW)
              .get(random.nextInt(4));
      var acks =
          held.stream().map(run -> new Ack(verdict, run.lease(), run.first(), run.end())).toList();
      var work =
          new QueueCommand.Work(new QueueRules(1000, 3, false, 10_000), step, 3, false, acks);
      held = ((CommandResult.Worked) apply(new DataCommand.OfQueue(KEY, work))).result().given();
      given += held.size();
    }
    assertThat(given).isGreaterThan(500);
    assertThat(cut.store.queues().toBytes())
        .as("seed %d", seed)
        .isEqualTo(steady.store.queues().toBytes());
  }

  private void append() throws IOException {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(500, null, null, List.of());
    List<Delay> delays =
        random.nextBoolean() ? List.of() : List.of(new Delay(0, 1, 1 + random.nextInt(5000)));
    apply(new DataCommand.Append(TOPIC, 0, batch.build(), Optional.empty(), delays));
  }

  private CommandResult apply(DataCommand command) throws IOException {
    Entry entry = new Entry(journal.size() + 1, 1, nowMs, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    List<CommandResult> outcomes = steady.store.apply(entry);
    assertThat(cut.store.apply(entry)).as("seed %d", seed).isEqualTo(outcomes);
    return outcomes.getFirst();
  }
}
