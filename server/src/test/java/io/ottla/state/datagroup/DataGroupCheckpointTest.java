package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.TestEntries;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how producer state is checkpointed and how its memory is accounted. */
class DataGroupCheckpointTest {
  private static final UUID TOPIC = new UUID(1, 2);
  private static final PartitionConfig CONFIG =
      TestPartitionConfigs.of(1 << 20, Long.MAX_VALUE, -1, -1, false);

  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final SimulatedDisk disk = new SimulatedDisk();
  private long index;

  @Test
  @Tag("merge")
  void restartedReplicaWritesIdenticalCheckpoint() throws IOException {
    DataGroupStateMachine reference = open("reference", Optional.empty());
    DataGroupStateMachine restarted = open("restarted", Optional.empty());
    createPartition(reference, restarted);
    for (int i = 0; i < 6_000; i++) {
      Entry entry =
          entry(random.nextInt(1_000) == 0 ? randomEviction() : append(random.nextInt(2_000)));
      reference.apply(entry);
      restarted.apply(entry);
      if (random.nextInt(500) == 0) {
        byte[] saved = checkpoint(restarted);
        assertThat(saved).as("seed %d", seed).isEqualTo(checkpoint(reference));
        restarted.close();
        restarted = open("restarted", Optional.of(saved));
      }
    }

    assertThat(checkpoint(restarted)).as("seed %d", seed).isEqualTo(checkpoint(reference));
    reference.close();
    restarted.close();
  }

  @Test
  void checkpointKeepsKafkaProducersAndTheirExpiry() throws IOException {
    DataGroupStateMachine stateMachine = open("sections", Optional.empty());
    createPartition(stateMachine);
    stateMachine.apply(entry(append(5)));

    ByteBuffer batch = KafkaBatches.batch(9, 0, 0, "a", "b");
    stateMachine.apply(
        entry(
            new Append(
                TOPIC, 0, batch, Optional.of(new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS)))));
    byte[] saved = checkpoint(stateMachine);
    stateMachine.close();

    DataGroupStateMachine restored = open("sections", Optional.of(saved));
    assertThat(checkpoint(restored)).isEqualTo(saved);
    restored.apply(
        entry(new DataCommand.ExpireIdleProducers(StateKind.KAFKA_PRODUCER_STATE, index + 1)));
    assertThat(DataGroupCheckpoint.read(1, checkpoint(restored)).expired().kafka().contains(9))
        .isTrue();
    assertThat(restored.hasKafkaProducer(TOPIC, 0, 9)).isFalse();
    restored.close();
  }

  @Test
  void expiringProducersAndDroppingPartitionReleaseMemory() throws IOException {
    DataGroupStateMachine stateMachine = open("drops", Optional.empty());
    createPartition(stateMachine);
    for (int i = 0; i < 100; i++) {
      stateMachine.apply(entry(append(i)));
    }
    ByteBuffer batch = KafkaBatches.batch(9, 0, 0, "a");
    stateMachine.apply(
        entry(
            new Append(
                TOPIC, 0, batch, Optional.of(new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS)))));
    long heldBytes = usedBytes(stateMachine);
    assertThat(heldBytes).isPositive();

    stateMachine.apply(entry(new DataCommand.ExpireProducers(List.of(0L, 1L, 2L))));
    assertThat(usedBytes(stateMachine)).isLessThan(heldBytes).isPositive();
    stateMachine.apply(entry(new DataCommand.DropPartition(TOPIC, 0)));
    assertThat(usedBytes(stateMachine)).isZero();
    stateMachine.close();
  }

  @Test
  @Tag("merge")
  void producerStateStaysWithinItsLimitAndIsCountedAlikeAfterRestarts() throws IOException {
    DataGroupStateMachine reference = open("reference", Optional.empty());
    DataGroupStateMachine restarted = open("restarted", Optional.empty());
    createPartition(reference, restarted);
    var limits = StateLimits.UNLIMITED.with(StateKind.HTTP_PRODUCER_STATE, 50_000);
    int rejected = 0;

    for (int step = 0; step < 5_000; step++) {
      // The first producer overflows its window before the others arrive.
      long producer = step < 1_500 || random.nextBoolean() ? 0 : random.nextInt(step / 20);
      Entry entry =
          entry(
              step == 0
                  ? new DataCommand.SetLimits(limits)
                  : append(producer, 4L * step + random.nextInt(12)));
      List<CommandResult> results = reference.apply(entry);

      assertThat(restarted.apply(entry)).as("seed %d", seed).isEqualTo(results);
      assertThat(usedBytes(restarted))
          .as("seed %d", seed)
          .isEqualTo(usedBytes(reference))
          .isLessThanOrEqualTo(50_000 * 8 / 9);
      if (results.getFirst() instanceof CommandResult.OverLimit) {
        assertThat(reference.producersLastUsedMs()).doesNotContainKey(producer);
        rejected++;
      }
      if (random.nextInt(100) == 0) {
        byte[] saved = checkpoint(restarted);
        restarted.close();
        restarted = open("restarted", Optional.of(saved));
      }
    }

    assertThat(rejected).as("seed %d", seed).isPositive();
    reference.close();
    restarted.close();
  }

  @Test
  void kafkaProducersOfOneOwnerLeaveSpaceForOthersAndExpireSeparately() throws IOException {
    Owner greedy = new Owner("token:greedy");
    DataGroupStateMachine original = open("kafka", Optional.empty());
    createPartition(original);
    original.apply(
        entry(
            new DataCommand.SetLimits(
                StateLimits.UNLIMITED.with(StateKind.KAFKA_PRODUCER_STATE, 5_000))));
    for (int producer = 1; producer < 50; producer++) {
      appendKafka(original, greedy, producer, 0);
    }
    byte[] saved = checkpoint(original);
    original.close();
    DataGroupStateMachine restored = open("kafka", Optional.of(saved));

    assertThat(appendKafka(restored, greedy, 50, 0)).isInstanceOf(CommandResult.OverLimit.class);
    assertThat(appendKafka(restored, greedy, 1, 1)).isInstanceOf(CommandResult.Appended.class);
    assertThat(appendKafka(restored, new Owner("token:modest"), 51, 0))
        .isInstanceOf(CommandResult.Appended.class);

    restored.apply(
        entry(
            new DataCommand.ExpireIdleProducers(
                StateKind.KAFKA_PRODUCER_STATE, Long.MAX_VALUE, Optional.of(greedy))));
    assertThat(restored.producerIds()).containsExactly(51L);
    assertThat(appendKafka(restored, greedy, 50, 0)).isInstanceOf(CommandResult.Appended.class);
    restored.close();
  }

  private CommandResult appendKafka(
      DataGroupStateMachine stateMachine, Owner owner, long producer, int sequence)
      throws IOException {
    ByteBuffer batch = KafkaBatches.batch(producer, 0, sequence, "a");
    var token = new DedupToken.OfBatch(false, 0, owner);
    return stateMachine.apply(entry(new Append(TOPIC, 0, batch, Optional.of(token)))).getFirst();
  }

  private DataGroupStateMachine open(String broker, Optional<byte[]> checkpoint)
      throws IOException {

    DataGroupStateMachine stateMachine =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, Path.of("/" + broker)),
            new OpenFileCache(10),
            PartitionListener.NONE,
            OtherReplicas.NONE);
    stateMachine.restore(checkpoint);
    return stateMachine;
  }

  private void createPartition(DataGroupStateMachine... stateMachines) throws IOException {
    Entry entry = entry(new CreatePartition(TOPIC, "t", 0, CONFIG));
    for (DataGroupStateMachine stateMachine : stateMachines) {
      stateMachine.apply(entry);
    }
  }

  private static byte[] checkpoint(DataGroupStateMachine stateMachine) throws IOException {
    var capture = stateMachine.capture();
    capture.force();
    return capture.state();
  }

  private DataCommand randomEviction() {
    return new EvictSequences(index - random.nextInt(50), random.nextInt(1_100));
  }

  private Append append(long sequence) {
    return append(random.nextInt(4), sequence);
  }

  private Append append(long producer, long sequence) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    builder.append(1_000, null, ByteBuffer.wrap(new byte[] {1}), List.of());
    SequenceDedupToken token =
        new SequenceDedupToken(
            ProducerKey.ofHttp(producer),
            sequence,
            Mark.START,
            new Mark(0, sequence * 31),
            1_000,
            Owner.ANONYMOUS);
    return new Append(TOPIC, 0, builder.build(), Optional.of(token));
  }

  private Entry entry(DataCommand command) {
    index++;
    return TestEntries.of(index, 1, index, DataEntryCodec.encode(List.of(command)));
  }

  private static long usedBytes(DataGroupStateMachine stateMachine) {
    return stateMachine.usage().stream().mapToLong(StateUsage::used).sum();
  }
}
