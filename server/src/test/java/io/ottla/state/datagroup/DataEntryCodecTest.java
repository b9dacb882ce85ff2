package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.AdvanceLogStartOffset;
import io.ottla.state.datagroup.DataCommand.AlterPartition;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.AppendAt;
import io.ottla.state.datagroup.DataCommand.Compact;
import io.ottla.state.datagroup.DataCommand.CreatePartition;
import io.ottla.state.datagroup.DataCommand.DropPartition;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.datagroup.DataCommand.ExpireIdleProducers;
import io.ottla.state.datagroup.DataCommand.ExpireProducers;
import io.ottla.state.datagroup.DataCommand.RestorePartition;
import io.ottla.state.limit.StateKind;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.CorruptEntryException;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.Partitioning;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Delay;
import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DataEntryCodecTest {
  private final long seed = Seeds.current();
  private final Random random = new Random(seed);

  @Test
  void commandsRoundTrip() throws CorruptEntryException {
    for (int i = 0; i < 500; i++) {
      List<DataCommand> commands = randomCommands();

      ByteBuffer payload = DataEntryCodec.encode(commands);

      int sizeBytes = DataEntryCodec.encode(List.of()).remaining();
      for (DataCommand command : commands) {
        sizeBytes += DataEntryCodec.sizeBytes(command);
      }
      assertThat(payload.remaining()).as("seed %d", seed).isEqualTo(sizeBytes);
      assertThat(DataEntryCodec.decode(payload.asReadOnlyBuffer()))
          .as("seed %d", seed)
          .isEqualTo(commands);
    }
  }

  /** The format must not change, because existing journals contain these bytes. */
  @Test
  void encodingMatchesVersionOneFormat() throws CorruptEntryException {
    UUID topic = UUID.fromString("00112233-4455-6677-8899-aabbccddeeff");
    SequenceDedupToken token =
        new SequenceDedupToken(
            new ProducerKey(12, (short) 3),
            1000,
            new Mark(7, 0x55aa),
            new Mark(9, 0x66bb),
            1234,
            Owner.ANONYMOUS);
    ByteBuffer batch = ByteBuffer.wrap(new byte[] {1, 2, 3});
    PartitionConfig config = TestPartitionConfigs.of(4096, 1000, -1, 8192, true);
    List<DataCommand> commands =
        List.of(
            new Append(topic, 2, batch, Optional.of(token)),
            new Append(topic, 2, batch, Optional.empty()),
            new CreatePartition(topic, "liked", 1, config),
            new AlterPartition(topic, 1, config),
            new DropPartition(topic, 1),
            new AdvanceLogStartOffset(topic, 0, 99),
            new Compact(
                topic, 0, new Compaction(16, 80, Compression.LZ4, retainAllExcept(16, 20, 21))),
            new ExpireProducers(List.of(12L, 13L)),
            new EvictSequences(1000, 16),
            new RestorePartition(topic, "liked", 1, config, 99),
            new AppendAt(topic, 2, 99, batch, List.of(new Delay(1, 2, 1000))),
            new Append(
                topic, 2, batch, Optional.of(new DedupToken.OfBatch(false, 0, Owner.ANONYMOUS))),
            new ExpireIdleProducers(StateKind.KAFKA_PRODUCER_STATE, 1000));
    String id = "00112233445566778899aabbccddeeff";
    String configHex =
        "0000000000001000"
            + "00000000000003e8"
            + "ffffffffffffffff"
            + "0000000000002000"
            + "000000000001d4c0"
            + "01";
    String ownerHex = "09" + "616e6f6e796d6f7573";
    String hex =
        "010000000d"
            + ("01" + "00000061" + id + "00000002" + "02" + "000000000000000c" + "0003")
            + ("00000000000003e8" + "0000000000000007" + "00000000000055aa")
            + ("0000000000000009" + "00000000000066bb" + "00000000000004d2" + ownerHex)
            + ("00000000" + "01" + "010203")
            + ("01" + "00000018" + id + "00000002" + "00" + "010203")
            + ("02" + "00000042" + id + "00000001" + configHex + "6c696b6564")
            + ("03" + "0000003d" + id + "00000001" + configHex)
            + ("04" + "00000014" + id + "00000001")
            + ("05" + "0000001c" + id + "00000000" + "0000000000000063")
            + ("06" + "00000027" + id + "00000000" + "0000000000000010" + "0000000000000050")
            + ("03" + "0804")
            + ("07" + "00000014" + "00000002" + "000000000000000c" + "000000000000000d")
            + ("08" + "0000000c" + "00000000000003e8" + "00000010")
            + ("09" + "0000004a" + id + "00000001" + "0000000000000063" + configHex)
            + "6c696b6564"
            + ("0a" + "00000033" + id + "00000002" + "0000000000000063")
            + ("00000001" + "00000001" + "00000002" + "00000000000003e8" + "010203")
            + ("01" + "0000002b" + id + "00000002" + "03" + "00" + "0000000000000000")
            + (ownerHex + "010203")
            + ("0b" + "00000009" + "00" + "00000000000003e8");

    ByteBuffer bytes = ByteBuffer.wrap(HexFormat.of().parseHex(hex));

    assertThat(DataEntryCodec.decode(bytes)).isEqualTo(commands);
    assertThat(DataEntryCodec.encode(commands)).isEqualTo(bytes);
  }

  @Test
  void corruptInputThrowsOnlyCorruptEntryException() {
    for (int i = 0; i < 3_000; i++) {
      ByteBuffer payload = DataEntryCodec.encode(randomCommands());
      byte[] bytes = bytesOf(payload);
      payload = ByteBuffer.wrap(bytes);
      switch (random.nextInt(3)) {
        case 0 -> bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        case 1 -> payload.limit(random.nextInt(bytes.length));
        default -> random.nextBytes(bytes);
      }
      try {
        DataEntryCodec.decode(payload);
      } catch (CorruptEntryException e) {
        assertThat(e).hasMessageMatching(".+");
      }
    }
  }

  @Test
  void rejectsUnknownVersionTrailingBytesAndTruncation() {
    ByteBuffer entry = DataEntryCodec.encode(List.of(new DropPartition(new UUID(1, 1), 1)));
    ByteBuffer newer = ByteBuffer.wrap(bytesOf(entry)).put(0, (byte) 2);
    ByteBuffer longer = ByteBuffer.allocate(entry.limit() + 1).put(entry.duplicate()).rewind();
    ByteBuffer shorter = entry.duplicate().limit(entry.limit() - 1);

    for (ByteBuffer invalid : List.of(newer, longer, shorter, ByteBuffer.allocate(0))) {
      assertThatThrownBy(() -> DataEntryCodec.decode(invalid))
          .isInstanceOf(CorruptEntryException.class);
    }
  }

  private static byte[] bytesOf(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  private List<DataCommand> randomCommands() {
    List<DataCommand> commands = new ArrayList<>();
    int count = random.nextInt(6);
    for (int i = 0; i < count; i++) {
      commands.add(randomCommand());
    }
    return commands;
  }

  private DataCommand randomCommand() {
    UUID topic = new UUID(random.nextLong(), random.nextLong());
    int partition = random.nextInt(1000);
    return switch (random.nextInt(11)) {
      case 9 ->
          new ExpireIdleProducers(
              ExpireIdleProducers.KINDS.get(random.nextInt(2)), random.nextLong());
      case 7 ->
          new RestorePartition(
              topic, "t" + random.nextInt(), partition, randomConfig(), random.nextLong(1L << 60));
      case 8 -> new AppendAt(topic, partition, random.nextLong(), randomBatch(), List.of());
      case 6 -> new EvictSequences(random.nextLong(), random.nextInt(2000));
      case 5 -> new ExpireProducers(random.longs(random.nextInt(4)).boxed().toList());
      case 0 -> new Append(topic, partition, randomBatch(), randomDedupToken());
      case 1 -> new CreatePartition(topic, "t" + random.nextInt(), partition, randomConfig());
      case 2 -> new AlterPartition(topic, partition, randomConfig());
      case 3 -> new DropPartition(topic, partition);
      case 4 -> new Compact(topic, partition, randomCompaction());
      default -> new AdvanceLogStartOffset(topic, partition, random.nextLong());
    };
  }

  private Compaction randomCompaction() {
    long[] removedOffsets =
        random.longs(random.nextInt(50), 0, 1L << 30).sorted().distinct().toArray();
    Compression compression = random.nextBoolean() ? Compression.ZSTD : Compression.NONE;
    return new Compaction(
        random.nextLong(), random.nextLong(), compression, retainAllExcept(0, removedOffsets));
  }

  private static RetainedOffsets retainAllExcept(long firstOffset, long... removedOffsets) {
    RetainedOffsets.Builder builder = new RetainedOffsets.Builder(firstOffset);
    long previous = -2;
    for (long offset : removedOffsets) {
      if (previous >= 0 && offset > previous + 1) {
        builder.retain(previous + 1);
      }
      builder.remove(offset);
      previous = offset;
    }
    return builder.build();
  }

  private ByteBuffer randomBatch() {
    byte[] bytes = new byte[random.nextInt(200)];
    random.nextBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private Optional<DedupToken> randomDedupToken() {
    return switch (random.nextInt(3)) {
      case 0 -> Optional.empty();
      case 1 -> Optional.of(new DedupToken.OfBatch(random.nextBoolean(), 0, Owner.ANONYMOUS));
      default ->
          Optional.of(
              new SequenceDedupToken(
                  new ProducerKey(random.nextLong(), (short) random.nextInt()),
                  random.nextLong(),
                  randomMark(),
                  randomMark(),
                  random.nextLong(),
                  Owner.ANONYMOUS,
                  new Partitioning(random.nextInt(), random.nextBoolean())));
    };
  }

  private Mark randomMark() {
    return new Mark(random.nextLong(), random.nextLong());
  }

  private PartitionConfig randomConfig() {
    boolean compacted = random.nextBoolean();
    return TestPartitionConfigs.of(
        random.nextLong(),
        random.nextLong(),
        random.nextLong(),
        -1,
        compacted,
        !compacted || random.nextBoolean());
  }
}
