package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.state.datagroup.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.datagroup.DataCommand.ExpireRecords;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.queue.Opens;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.Resend;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a trim that was planned before a resend, and is applied after it. */
class ExpireRecordsTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final QueueKey QUEUE = new QueueKey(TOPIC, 0, 9);

  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica replica = new RestartableReplica(journal);

  @BeforeEach
  void resendTheThirdEvent() throws IOException {
    replica.disk.createDirectoriesDurably(replica.directory);
    replica.restart();
    apply(
        new DataCommand.CreatePartition(
            TOPIC, "t", 0, TestPartitionConfigs.of(1 << 20, 1 << 20, -1, -1, false)));
    apply(
        new DataCommand.Append(
            TOPIC, 0, KafkaBatches.batch(-1, -1, -1, "a", "b", "c", "d"), Optional.empty()));
    apply(new DataCommand.OfQueue(QUEUE, Opens.of(4, false, 1)));
    apply(new DataCommand.OfQueue(QUEUE, new QueueCommand.Upgrade()));
    apply(new DataCommand.OfQueue(QUEUE, new Resend(List.of(2L))));
  }

  @Test
  void jobOfAQueueKeepsItsEvent() throws IOException {
    assertThat(expire(3, List.of())).isEqualTo(CommandResult.HELD);
    assertThat(startOffset()).isZero();

    assertThat(expire(2, List.of())).isEqualTo(CommandResult.DONE);
    assertThat(startOffset()).isEqualTo(2);
  }

  @Test
  void jobOfAListedWebhookExpires() throws IOException {
    assertThat(expire(3, List.of(QUEUE.sourceId()))).isEqualTo(CommandResult.DONE);
    assertThat(startOffset()).isEqualTo(3);
  }

  private CommandResult expire(long offset, List<Long> webhookIds) throws IOException {
    return apply(new ExpireRecords(new AdvanceLogStartOffset(TOPIC, 0, offset), webhookIds));
  }

  private long startOffset() {
    return replica.stateMachine.partition(TOPIC, 0).orElseThrow().startOffset();
  }

  private CommandResult apply(DataCommand command) throws IOException {
    var entry =
        TestEntries.of(journal.size() + 1, 1, 1000, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    return replica.stateMachine.apply(entry).getFirst();
  }
}
