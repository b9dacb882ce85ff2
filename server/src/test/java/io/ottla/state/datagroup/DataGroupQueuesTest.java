package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.Opens;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.RetryPolicy;
import io.ottla.state.queue.Takes;
import io.ottla.state.transaction.TransactionCommand.ApplyParts;
import io.ottla.state.transaction.TransactionOutbox.OutboxEntry;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Delay;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DataGroupQueuesTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final QueueKey KEY = new QueueKey(TOPIC, 0, 7);

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica reference = new RestartableReplica(journal);
  private final RestartableReplica crashing = new RestartableReplica(journal);
  private long nowMs = 1_800_000_000_000L;

  @BeforeEach
  void createQueue() throws IOException {
    crashing.disk.createDirectoriesDurably(Path.of("/broker"));
    reference.restart();
    crashing.restart();
    apply(
        new DataCommand.CreatePartition(
            TOPIC, "t", 0, TestPartitionConfigs.of(1 << 20, 86_400_000, -1, -1, false)));
    apply(new DataCommand.OfQueue(KEY, Opens.of(0, false, 1)));
  }

  @Test
  void applyRejectsScheduledEventsBeyondTheLimitUntilOthersAreDue() throws IOException {
    apply(new DataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.SCHEDULED_EVENTS, 1000)));
    DataCommand.Append append = scheduledAppend(60, nowMs + 60_000);

    assertThat(apply(append)).isEqualTo(new CommandResult.Appended(0));
    assertThat(apply(append)).isInstanceOf(CommandResult.OverLimit.class);
    assertThat(apply(new DataCommand.AppendAt(TOPIC, 0, 60, append.batch(), append.delays())))
        .isInstanceOf(CommandResult.OverLimit.class);
    assertThat(apply(scheduledAppend(60, nowMs))).isEqualTo(new CommandResult.Appended(60));

    nowMs += 60_000;
    assertThat(apply(scheduledAppend(60, nowMs + 1))).isEqualTo(new CommandResult.Appended(120));
  }

  @Test
  void committedTransactionIsAppendedWithoutExceedingTheLimit() throws IOException {
    apply(new DataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.SCHEDULED_EVENTS, 100)));
    ByteBuffer commands = DataEntryCodec.encode(List.of(scheduledAppend(60, nowMs + 60_000)));
    var part =
        new OutboxEntry(
            new PartSequence(1, 1, 0),
            nowMs,
            false,
            new TransactionPart(Owner.ANONYMOUS, reference.group, 3, commands));

    apply(DataCommand.OfTransaction.of(new ApplyParts(2, List.of(part))));

    assertThat(reference.stateMachine.find(TOPIC, 0).endOffset()).isEqualTo(60);
    assertThat(StateUsages.heapBytes(reference.stateMachine.queues())).isZero();
  }

  private static DataCommand.Append scheduledAppend(int events, long dueMs) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    for (int i = 0; i < events; i++) {
      batch.append(500, null, null, List.of());
    }
    return new DataCommand.Append(
        TOPIC, 0, batch.build(), Optional.empty(), List.of(new Delay(0, events, dueMs)));
  }

  @Test
  void replicasStayIdenticalAcrossPowerFailuresAndClockJumps() throws IOException {
    List<DeliveryRange> leased = List.of();
    long deliveredRanges = 0;
    for (int step = 1; step <= 1500; step++) {
      nowMs += random.nextInt(100);
      switch (random.nextInt(40)) {
        case 0 -> crashing.checkpoint();
        case 1 -> crashing.simulatePowerFailure(random);
        case 2 -> nowMs += 3_600_000;
        default -> {}
      }
      append();
      AckType ackType =
          List.of(AckType.ACCEPT, AckType.RELEASE, AckType.REJECT, AckType.RENEW)
              .get(random.nextInt(4));
      var acks =
          leased.stream()
              .map(range -> new Ack(ackType, range.lease(), range.first(), range.end()))
              .toList();
      var command =
          Takes.of(
              new QueueRules(1000, new RetryPolicy(3, 1000, 3_600_000), false, 0), step, 3, acks);
      var outcome = (CommandResult.QueueOutcome) apply(new DataCommand.OfQueue(KEY, command));
      leased = ((AckAndTakeResult) outcome.result()).delivered();
      deliveredRanges += leased.size();
    }
    assertThat(deliveredRanges).isGreaterThan(500);
    assertThat(crashing.stateMachine.queues().toBytes())
        .as("seed %d", seed)
        .isEqualTo(reference.stateMachine.queues().toBytes());
  }

  private void append() throws IOException {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(500, null, null, List.of());
    List<Delay> delays =
        random.nextBoolean() ? List.of() : List.of(new Delay(0, 1, nowMs + random.nextInt(5000)));
    apply(new DataCommand.Append(TOPIC, 0, batch.build(), Optional.empty(), delays));
  }

  private CommandResult apply(DataCommand command) throws IOException {
    Entry entry =
        TestEntries.of(journal.size() + 1, 1, nowMs, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    List<CommandResult> results = reference.stateMachine.apply(entry);
    assertThat(crashing.stateMachine.apply(entry)).as("seed %d", seed).isEqualTo(results);
    return results.getFirst();
  }
}
