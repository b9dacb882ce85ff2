package io.ottla.state.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.state.partition.DataCommand.Append;
import io.ottla.state.partition.DataCommand.CreatePartition;
import io.ottla.state.partition.DataCommand.ShortenProducers;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a checkpoint says of producers, and what stores take of the memory for it. */
class StoreCheckpointTest {
  private static final UUID TOPIC = new UUID(1, 2);
  private static final PartitionConfig CONFIG =
      new PartitionConfig(1 << 20, Long.MAX_VALUE, -1, -1, false);

  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final ProducerMemory memory = new ProducerMemory(() -> 1 << 20);
  private final SimulatedDisk disk = new SimulatedDisk();
  private long index;

  @Test
  void replicasThatTookAnotherWayWriteTheSameBytes() throws IOException {
    DataGroupStateMachine whole = open("whole", Optional.empty());
    DataGroupStateMachine restarted = open("restarted", Optional.empty());
    create(whole, restarted);
    for (int i = 0; i < 6_000; i++) {
      Entry entry = entry(random.nextInt(1_000) == 0 ? shorten() : append(random.nextInt(2_000)));
      whole.apply(entry);
      restarted.apply(entry);
      if (random.nextInt(500) == 0) {
        byte[] saved = checkpoint(restarted);
        assertThat(saved).as("seed %d", seed).isEqualTo(checkpoint(whole));
        restarted.close();
        restarted = open("restarted", Optional.of(saved));
      }
    }

    assertThat(checkpoint(restarted)).as("seed %d", seed).isEqualTo(checkpoint(whole));
    whole.close();
    restarted.close();
    assertThat(memory.heldBytes()).isZero();
  }

  /** So an older version can go on as long as no Kafka client has come. */
  @Test
  void onlyKafkaProducersAddASectionToTheCheckpoint() throws IOException {
    DataGroupStateMachine store = open("sections", Optional.empty());
    create(store);
    store.apply(entry(append(5)));
    assertThat(ByteBuffer.wrap(checkpoint(store)).getInt(1)).isEqualTo(3);

    ByteBuffer batch = KafkaBatches.batch(9, 0, 0, "a", "b");
    store.apply(entry(new Append(TOPIC, 0, batch, Optional.of(new DedupToken.OfBatch()))));
    byte[] saved = checkpoint(store);
    assertThat(ByteBuffer.wrap(saved).getInt(1)).isEqualTo(4);
    store.close();

    DataGroupStateMachine again = open("sections", Optional.of(saved));
    assertThat(checkpoint(again)).isEqualTo(saved);
    again.apply(entry(new DataCommand.ForgetKafkaProducers(index + 1)));
    assertThat(StoreCheckpoint.read(1, checkpoint(again)).forgotten().kafka().contains(9)).isTrue();
    assertThat(again.hasRoomForKafka(TOPIC, 0, 9)).isTrue();
    again.close();
  }

  @Test
  void aDroppedPartitionAndForgottenProducersTakeNothing() throws IOException {
    DataGroupStateMachine store = open("drops", Optional.empty());
    create(store);
    for (int i = 0; i < 100; i++) {
      store.apply(entry(append(i)));
    }
    ByteBuffer batch = KafkaBatches.batch(9, 0, 0, "a");
    store.apply(entry(new Append(TOPIC, 0, batch, Optional.of(new DedupToken.OfBatch()))));
    long held = memory.heldBytes();
    assertThat(held).isPositive();

    store.apply(entry(new DataCommand.ExpireProducers(List.of(0L, 1L, 2L))));
    assertThat(memory.heldBytes()).isLessThan(held).isPositive();
    store.apply(entry(new DataCommand.DropPartition(TOPIC, 0)));
    assertThat(memory.heldBytes()).isZero();
    store.close();
  }

  @Test
  void atTheBoundOnlyProducersThatWereThereMayGoOn() throws IOException {
    ProducerMemory small = new ProducerMemory(() -> 2_000);
    DataGroupStateMachine store = open("full", Optional.empty(), small);
    create(store);
    long producer = 0;
    while (store.hasRoomFor(TOPIC, 0, ProducerKey.ofHttp(producer))) {
      store.apply(entry(append(producer, 0)));
      producer++;
    }

    assertThat(producer).isGreaterThan(3);
    assertThat(small.heldBytes()).isLessThan(2_000);
    assertThat(store.hasRoomFor(TOPIC, 0, ProducerKey.ofHttp(0))).isTrue();
    store.apply(entry(new DataCommand.ExpireProducers(List.of(0L, 1L, 2L))));
    assertThat(store.hasRoomFor(TOPIC, 0, ProducerKey.ofHttp(producer))).isTrue();
    store.close();
  }

  private DataGroupStateMachine open(String broker, Optional<byte[]> checkpoint)
      throws IOException {
    return open(broker, checkpoint, memory);
  }

  private DataGroupStateMachine open(String broker, Optional<byte[]> checkpoint, ProducerMemory of)
      throws IOException {
    DataGroupStateMachine store =
        new DataGroupStateMachine(
            1,
            disk,
            PartitionDirectories.open(disk, Path.of("/" + broker)),
            new OpenFileCache(10),
            PartitionListener.NONE,
            of,
            OtherReplicas.NONE);
    store.restore(checkpoint);
    return store;
  }

  private void create(DataGroupStateMachine... stores) throws IOException {
    Entry entry = entry(new CreatePartition(TOPIC, "t", 0, CONFIG));
    for (DataGroupStateMachine store : stores) {
      store.apply(entry);
    }
  }

  private static byte[] checkpoint(DataGroupStateMachine store) throws IOException {
    var capture = store.capture();
    capture.force();
    return capture.state();
  }

  private DataCommand shorten() {
    return new ShortenProducers(index - random.nextInt(50), random.nextInt(1_100));
  }

  private Append append(long sequence) {
    return append(random.nextInt(4), sequence);
  }

  private Append append(long producer, long sequence) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    builder.append(1_000, null, ByteBuffer.wrap(new byte[] {1}), List.of());
    SequenceDedupToken claim =
        new SequenceDedupToken(
            ProducerKey.ofHttp(producer), sequence, Mark.START, new Mark(0, sequence * 31), 1_000);
    return new Append(TOPIC, 0, builder.build(), Optional.of(claim));
  }

  private Entry entry(DataCommand command) {
    index++;
    return new Entry(index, 1, index, DataEntryCodec.encode(List.of(command)));
  }
}
