package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.CommandResult.TransactionOutcome;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.GiveUp;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.RecordRollbacks;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what a data group answers to retries once events are lost. */
class LostEventsTest {
  private static final UUID TOPIC = new UUID(3, 4);
  private static final int PRODUCERS = 3;

  private final Random random = new Random(Seeds.current());
  private final List<Entry> journal = new ArrayList<>();
  private final RestartableReplica replica = new RestartableReplica(journal);
  private final int[] kafkaSequences = new int[PRODUCERS];
  private long nowMs = 1_800_000_000_000L;

  private record Sent(Append append, int first, int end) {}

  @BeforeEach
  void createPartition() throws IOException {
    replica.disk.createDirectoriesDurably(replica.directory);
    replica.restart();
    apply(
        new DataCommand.CreatePartition(
            TOPIC, "t", 0, TestPartitionConfigs.of(1 << 20, 1 << 20, -1, -1, false)));
  }

  @Test
  void noRetryOfALostEventIsADuplicateAndIdsAreStoredAgain() throws IOException {
    List<Sent> sent = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      int first = endOffset();
      Append append = randomAppend(i);
      apply(append);
      assertThat(endOffset()).isGreaterThan(first);
      sent.add(new Sent(append, first, endOffset()));
    }
    BitSet lost = new BitSet();
    for (int i = 0; i < 4; i++) {
      int first = i == 0 ? endOffset() - 1 - random.nextInt(40) : random.nextInt(endOffset());
      int end = Math.min(endOffset(), first + 1 + random.nextInt(30));
      lost.set(first, end);
      giveUp(first, end);
    }
    replica.checkpoint();
    replica.restart();

    Collections.shuffle(sent, random);
    for (Sent original : sent) {
      boolean isLost = !lost.get(original.first(), original.end()).isEmpty();
      int endBefore = endOffset();
      CommandResult result = apply(original.append());
      if (original.append().dedupToken().orElseThrow() instanceof IdDedupToken) {
        assertThat(endOffset() > endBefore).as("stored: %s", original).isEqualTo(isLost);
      } else if (isLost && original.append().dedupToken().get() instanceof SequenceDedupToken) {
        assertThat(result).isEqualTo(CommandResult.SEQUENCE_TOO_OLD);
      } else if (isLost && endOffset() == endBefore) {
        assertThat(result).isIn(CommandResult.SEQUENCE_GAP, CommandResult.PRODUCER_EXPIRED);
      }
    }
  }

  private Append randomAppend(int number) {
    int producer = random.nextInt(PRODUCERS);
    String[] values = Collections.nCopies(1 + random.nextInt(3), "v").toArray(String[]::new);
    return switch (random.nextInt(3)) {
      case 0 -> withId(number);
      case 1 -> withSequence(producer, number, values);
      default -> ofKafka(producer, values);
    };
  }

  private static Append withId(int number) {
    var token = new IdDedupToken(List.of(new Fingerprint(1000 + number, number, 1)), 1);
    return append(KafkaBatches.batch(-1, -1, -1, "v"), token);
  }

  private static Append withSequence(int producer, int sequence, String... values) {
    var end = new Mark(values.length - 1, sequence);
    return append(
        KafkaBatches.batch(-1, -1, -1, values),
        new SequenceDedupToken(
            ProducerKey.ofHttp(producer), sequence, Mark.START, end, 1, Owner.ANONYMOUS));
  }

  private Append ofKafka(int producer, String... values) {
    ByteBuffer batch = KafkaBatches.batch(producer, 0, kafkaSequences[producer], values);
    kafkaSequences[producer] += values.length;
    return append(batch, new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS));
  }

  private static Append append(ByteBuffer batch, DedupToken token) {
    return new Append(TOPIC, 0, batch, Optional.of(token));
  }

  @Test
  void producersContinueAndTheirLaterBatchesAreStillDuplicates() throws IOException {
    List<Append> appends =
        List.of(ofKafka(0, "a"), withSequence(0, 0, "b"), ofKafka(0, "c"), withSequence(0, 1, "d"));
    for (Append append : appends) {
      apply(append);
    }

    giveUp(0, 2);

    assertThat(apply(appends.get(2))).isEqualTo(new CommandResult.Duplicate(2));
    assertThat(apply(appends.get(3))).isInstanceOf(CommandResult.SequenceExists.class);
    assertThat(apply(ofKafka(0, "e"))).isEqualTo(new CommandResult.Appended(4));
    assertThat(apply(withSequence(0, 2, "f"))).isEqualTo(new CommandResult.Appended(5));
  }

  @Test
  void retryDoesNotBringBackAnEventThatWasDeletedBeforeItsLoss() throws IOException {
    apply(withId(0));
    apply(withId(1));
    apply(new DataCommand.AdvanceLogStartOffset(TOPIC, 0, 1));

    giveUp(0, 2);

    apply(withId(0));
    assertThat(endOffset()).isEqualTo(2);
    apply(withId(1));
    assertThat(endOffset()).isEqualTo(3);
  }

  @Test
  void rollbackOfAParticipantAbortsOnlyItsTransactionsAndOnlyOnce() throws IOException {
    var rollback = OfTransaction.of(new RecordRollbacks(List.of(new Rollback(2, 7))));
    ProducerKey affected = begin("affected", 2);
    ProducerKey unaffected = begin("unaffected", 3);

    apply(rollback);
    ProducerKey later = begin("later", 2);
    replica.checkpoint();
    replica.restart();
    apply(rollback);

    assertThat(commit("affected", affected)).isEqualTo(TransactionResult.FENCED);
    assertThat(commit("unaffected", unaffected)).isEqualTo(TransactionResult.DONE);
    assertThat(commit("later", later)).isEqualTo(TransactionResult.DONE);
  }

  @Test
  void rollbackOfTheCoordinatorAbortsAllItsTransactions() throws IOException {
    ProducerKey producer = begin("id", 3);

    apply(OfTransaction.of(new RecordRollbacks(List.of(new Rollback(replica.group, 7)))));

    assertThat(commit("id", producer)).isEqualTo(TransactionResult.FENCED);
  }

  @Test
  void producerWhoseCommitIsForgottenBeginsItsNextTransaction() throws IOException {
    ProducerKey producer = begin("id", 2);
    commit("id", producer);

    apply(OfTransaction.of(new RecordRollbacks(List.of(new Rollback(2, 7)))));

    assertThat(commit("id", producer)).isEqualTo(TransactionResult.NOT_OPEN);
    step("id", new AddParticipants(producer, new TreeSet<>(Set.of(2)), true));
    assertThat(commit("id", producer)).isEqualTo(TransactionResult.DONE);
  }

  private ProducerKey begin(String name, int participant) throws IOException {
    var init = new InitProducer(Owner.ANONYMOUS, Optional.empty(), 1000);
    ProducerKey producer = step(name, init).id().orElseThrow().producer();
    step(name, new AddParticipants(producer, new TreeSet<>(Set.of(participant)), true));
    return producer;
  }

  private TransactionResult commit(String name, ProducerKey producer) throws IOException {
    return step(name, new EndTxn(producer, true, false)).result();
  }

  private TransactionOutcome step(String name, TransactionStep step) throws IOException {
    var command = new ApplyStep(name, step, OptionalLong.of(journal.size()));
    return (TransactionOutcome) apply(OfTransaction.of(command));
  }

  private void giveUp(long first, long end) throws IOException {
    apply(new DataCommand.OfQueue(new QueueKey(TOPIC, 0, 0), new GiveUp(first, end, 0)));
  }

  private int endOffset() {
    return (int) replica.stateMachine.partition(TOPIC, 0).orElseThrow().endOffset();
  }

  private CommandResult apply(DataCommand command) throws IOException {
    var entry =
        TestEntries.of(journal.size() + 1, 1, nowMs++, DataEntryCodec.encode(List.of(command)));
    journal.add(entry);
    return replica.stateMachine.apply(entry).getFirst();
  }
}
