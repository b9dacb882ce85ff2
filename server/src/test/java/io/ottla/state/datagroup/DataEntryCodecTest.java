package io.ottla.state.datagroup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.codec.CorruptEntryException;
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
import io.ottla.state.limit.StateLimits;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.TestPartitionConfigs;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceDedupToken.Partitioning;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.RetainedOffsets;
import io.ottla.storage.record.Compression;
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

  @Test
  void rejectsComponentsThatAreOutOfRange() {
    var config = TestPartitionConfigs.of(1, 1, 1, 1, true);
    var topic = new UUID(1, 1);

    assertRejectedWithLastBytes(new RestorePartition(topic, "t", 0, config, 0), "ff00000000000000");
    assertRejectedWithLastBytes(new AlterPartition(topic, 0, config), "0000000000000000000000");
    assertRejectedWithLastBytes(new EvictSequences(0, 0), "ffffffff");
    assertRejectedWithLastBytes(new ExpireProducers(List.of()), "00000001");
    assertRejectedWithLastBytes(
        new ExpireIdleProducers(
            ExpireIdleProducers.KINDS.getFirst(), 0, Optional.of(Owner.ANONYMOUS)),
        "01");
    assertRejectedWithLastBytes(
        new Compact(topic, 0, new Compaction(0, 9, Compression.NONE, retainAllExcept(0, 1))), "ff");
    assertRejectedWithLastBytes(
        new DataCommand.SetLimits(StateLimits.UNLIMITED.with(StateKind.EVENT_IDS, 1)),
        "ff00000000000000");
  }

  private static void assertRejectedWithLastBytes(DataCommand command, String hex) {
    ByteBuffer entry = DataEntryCodec.encode(List.of(command));
    byte[] forged = HexFormat.of().parseHex(hex);
    entry.put(entry.limit() - forged.length, forged);

    assertThatThrownBy(() -> DataEntryCodec.decode(entry))
        .isInstanceOf(CorruptEntryException.class);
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
    ByteBuffer newer = ByteBuffer.wrap(bytesOf(entry)).put(0, (byte) 3);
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
