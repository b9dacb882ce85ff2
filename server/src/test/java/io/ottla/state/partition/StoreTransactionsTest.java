package io.ottla.state.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.Entry;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.KeepParts;
import io.ottla.state.transaction.TransactionCommand.PartsKept;
import io.ottla.state.transaction.TransactionCommand.Promise;
import io.ottla.state.transaction.TransactionCommand.TakeStep;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.PartNumber;
import io.ottla.state.transaction.TransactionOutbox.PromisedPart;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionStep.Enter;
import io.ottla.state.transaction.TransactionStep.Finish;
import io.ottla.state.transaction.TransactionStep.JoinGroups;
import io.ottla.state.transaction.TransactionTable;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.state.transaction.TransactionalId.TransactionPhase;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.testkit.Effort;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The rules of transactions on real stores. Each group has two replicas, of which one loses its
 * power. Messages come late, twice or never.
 */
class StoreTransactionsTest {
  private static final UUID TOPIC = new UUID(3, 4);

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final Map<Integer, TwoReplicas> groups = new TreeMap<>();
  private final List<Message> wire = new ArrayList<>();
  private final Set<String> committed = new HashSet<>();
  private long nowMs = 1_800_000_000_000L;
  private int values;

  private interface Message {
    void arrive() throws IOException;
  }

  /** A group with the partition of its own number. */
  private final class TwoReplicas {
    final List<Entry> journal = new ArrayList<>();
    final ReplayedStore steady = new ReplayedStore(journal);
    final ReplayedStore cut = new ReplayedStore(journal);

    CommandResult apply(DataCommand command) throws IOException {
      Entry entry =
          new Entry(journal.size() + 1, 2000, nowMs++, DataEntryCodec.encode(List.of(command)));
      journal.add(entry);
      List<CommandResult> outcomes = steady.store.apply(entry);
      assertThat(cut.store.apply(entry)).isEqualTo(outcomes);
      return outcomes.getFirst();
    }

    CommandResult change(TransactionCommand change) throws IOException {
      return apply(OfTransaction.of(change));
    }
  }

  /** A Kafka producer whose home is group 1. */
  private final class Producer {
    final String name;
    final Map<Integer, Integer> sequences = new HashMap<>();
    final List<String> written = new ArrayList<>();
    boolean isUnsure;
    TransactionalId id;

    Producer(String name) throws IOException {
      this.name = name;
      step(new Enter(Optional.empty(), 1000));
    }

    TransactionResult step(TransactionStep step) throws IOException {
      var ruled =
          (CommandResult.Ruled)
              groups.get(1).change(new TakeStep(name, step, OptionalLong.of(nowMs)));
      id = ruled.id().orElseThrow();
      return ruled.verdict();
    }

    void write(int group, int partition, boolean isLate) throws IOException {
      step(new JoinGroups(id.producer(), new TreeSet<>(Set.of(group)), true));
      written.add(name + values++);
      var append =
          new DataCommand.Append(
              TOPIC,
              partition,
              KafkaBatches.transactional(
                  id.producer().producerId(),
                  id.producer().epoch(),
                  sequences.merge(partition, 1, Integer::sum) - 1,
                  written.getLast()),
              Optional.of(new DedupToken.OfBatch(false, id.number())));
      wire.add(() -> groups.get(group).apply(append));
      isUnsure |= isLate || !(groups.get(group).apply(append) instanceof CommandResult.Appended);
    }

    void end(boolean wantsCommit) throws IOException {
      boolean commits = wantsCommit && !isUnsure && id.hasOpen();
      var finish = new Finish(id.producer(), commits, true);
      assertThat(step(commits || random.nextBoolean() ? finish : new Enter(Optional.empty(), 1000)))
          .isEqualTo(TransactionResult.DONE);
      wire.add(
          () ->
              assertThat(step(finish)).isIn(TransactionResult.REPEATED, TransactionResult.FENCED));
      committed.addAll(commits ? written : List.of());
      written.clear();
      sequences.clear();
      isUnsure = false;
    }
  }

  @BeforeEach
  void threeGroups() throws IOException {
    System.out.println("seed " + seed);
    for (int number = 1; number <= 3; number++) {
      start(number, new TwoReplicas());
      create(number, number);
    }
  }

  private void start(int number, TwoReplicas group) throws IOException {
    groups.put(number, group);
    for (ReplayedStore replica : List.of(group.steady, group.cut)) {
      replica.group = number;
      replica.disk.createDirectoriesDurably(replica.directory);
      replica.restart();
    }
  }

  private void create(int group, int partition) throws IOException {
    groups
        .get(group)
        .apply(
            new DataCommand.CreatePartition(
                TOPIC, "t", partition, new PartitionConfig(1 << 20, 200, -1, -1, true)));
  }

  @Test
  void readersGetExactlyWhatIsCommitted() throws IOException {
    List<Producer> producers = List.of(new Producer("a"), new Producer("b"), new Producer("c"));
    for (int step = Effort.of(2000, 10_000); step > 0; step--) {
      int group = 1 + random.nextInt(3);
      Producer producer = producers.get(random.nextInt(3));
      switch (random.nextInt(12)) {
        case 0, 1, 2 -> producer.write(group, group, random.nextInt(6) == 0);
        case 3, 4 -> producer.end(random.nextInt(4) > 0);
        case 5 -> promise(group, Map.of(1, 1, 2, 2, 3, 3));
        case 6, 7, 8 -> send(group, random.nextInt(4) == 0);
        case 9, 10 -> {
          if (!wire.isEmpty()) {
            wire.get(wire.size() - 1 - random.nextInt(Math.min(30, wire.size()))).arrive();
          }
        }
        default -> disturb(group);
      }
    }
    for (Producer producer : producers) {
      producer.end(true);
    }
    for (Message late : List.copyOf(wire)) {
      late.arrive();
    }
    assertAllIsKept();
    assertThat(committed).hasSizeGreaterThan(values / 2).hasSizeLessThan(values - 50);
  }

  private void disturb(int number) throws IOException {
    TwoReplicas group = groups.get(number);
    switch (random.nextInt(4)) {
      case 0 -> group.cut.checkpoint();
      case 1 -> group.cut.cutPower(random);
      case 2 -> assertThat(committed).containsAll(read(number));
      default -> { // This compaction wants to keep all records, and heeds no stable end.
        long end = group.steady.store.find(TOPIC, number).log().activeSegmentBaseOffset();
        RetainedOffsets.Builder kept = new RetainedOffsets.Builder(0);
        LongStream.range(0, end).forEach(kept::retain);
        group.apply(
            new DataCommand.Compact(
                TOPIC, number, new Compaction(0, end, Compression.NONE, kept.build())));
      }
    }
  }

  @Test
  void aChildGetsWhatWasOpenOrOwedAtTheSplit() throws IOException {
    create(2, 5);
    Producer commits = new Producer("a");
    Producer aborts = new Producer("b");
    commits.write(2, 5, false);
    aborts.write(2, 5, false);
    promise(1, Map.of(2, 5));
    TwoReplicas parent = groups.get(2);
    parent.apply(
        new DataCommand.SplitGroup(
            6, new TreeMap<>(Map.of(5, List.of(new PartitionId(TOPIC, 5))))));
    TwoReplicas child = new TwoReplicas();
    child.steady.sproutFrom(parent.steady, 5);
    child.cut.sproutFrom(parent.cut, 5);
    start(5, child);
    promise(2, Map.of(2, 5));
    commits.write(5, 5, false);
    commits.end(true);
    aborts.end(false);
    send(1, false);
    assertThat(promises(1).newestOwed()).as("not kept before the child has it").containsOnlyKeys(2);
    send(2, false);
    assertAllIsKept();
    assertThat(read(5)).hasSize(4);
  }

  @Test
  void aProducerGetsANewIdAfterItsLastEpoch() {
    TransactionTable table = new TransactionTable();
    var last = new ProducerKey(7, (short) 32_766);
    table.restore(
        List.of(
            new TransactionalId(
                "t", last, Optional.empty(), 1000, 1, TransactionPhase.OPEN, new TreeSet<>(), 0)));
    assertThat(
            Stream.of(OptionalLong.empty(), OptionalLong.of(8), OptionalLong.of(9))
                .map(
                    spare ->
                        table.apply(new TakeStep("t", new Finish(last, true, true), spare), 1)))
        .containsExactly(
            TransactionResult.NEEDS_ID, TransactionResult.DONE, TransactionResult.REPEATED);
    assertThat(table.find("t").orElseThrow().producer()).isEqualTo(new ProducerKey(8, (short) 0));
  }

  private void promise(int home, Map<Integer, Integer> partitionByGroup) throws IOException {
    List<PromisedPart> parts = new ArrayList<>();
    new TreeMap<>(partitionByGroup)
        .forEach(
            (group, partition) -> {
              String value = "p" + values++;
              committed.add(value);
              parts.add(
                  new PromisedPart(
                      group,
                      3,
                      DataEntryCodec.encode(
                          List.of(
                              new DataCommand.Append(
                                  TOPIC,
                                  partition,
                                  KafkaBatches.batch(-1, -1, -1, value),
                                  Optional.empty())))));
            });
    var promise =
        new Promise(
            Optional.of(
                new SequenceDedupToken(
                    ProducerKey.ofHttp(1), values, Mark.START, new Mark(0, 1), 0)),
            parts);
    wire.add(() -> groups.get(home).change(promise));
    wire.getLast().arrive();
  }

  private TransactionOutbox promises(int home) {
    return groups.get(home).steady.store.transactions().promises();
  }

  private void send(int home, boolean isLate) throws IOException {
    for (int group : promises(home).newestOwed().keySet()) {
      var keep =
          new KeepParts(
              home,
              promises(home)
                  .owedTo(group, PartNumber.NONE, isLate ? random.nextInt(2000) : 1 << 20));
      wire.add(
          () -> {
            if (groups.get(group).change(keep).equals(CommandResult.DONE) && !isLate) {
              groups.get(home).change(new PartsKept(group, keep.parts().getLast().number()));
            }
          });
      if (!isLate) {
        wire.getLast().arrive();
      }
    }
  }

  private void assertAllIsKept() throws IOException {
    for (int home : groups.keySet()) {
      send(home, false);
    }
    List<String> all = new ArrayList<>();
    for (int number : groups.keySet()) {
      all.addAll(read(number));
      TwoReplicas group = groups.get(number);
      assertThat(group.steady.store.transactions().open().all()).isEmpty();
      assertThat(promises(number).owedBytes()).isZero();
      assertThat(group.cut.checkpoint()).isEqualTo(group.steady.checkpoint());
    }
    assertThat(all.stream().sorted()).containsExactlyElementsOf(new TreeSet<>(committed));
  }

  private List<String> read(int number) throws IOException {
    List<String> found = new ArrayList<>();
    long offset = 0;
    while (groups.get(number).cut.store.reader().read(TOPIC, number, offset, 2000)
            instanceof PartitionRead.Batches read
        && read.bytes().hasRemaining()) {
      for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
        batch.verifyChecksum();
        batch.records().forEach(record -> found.add(UTF_8.decode(record.value()).toString()));
        offset = batch.nextOffset();
      }
    }
    return found;
  }
}
