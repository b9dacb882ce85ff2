package io.ottla.state.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.state.partition.DataCommand.Append;
import io.ottla.state.partition.DataCommand.CreatePartition;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Whose a partition's directory is, when the file that says so is damaged or old. */
class PartitionMetadataTest {
  private static final UUID LIKED = new UUID(1, 1);
  private static final PartitionConfig CONFIG = new PartitionConfig(4096, 60_000, -1, -1, false);
  private static final Path BROKER = Path.of("/broker-1");
  private static final Path PLAIN = BROKER.resolve("topics/liked-0");
  private static final Path LONG = BROKER.resolve("topics/liked-0." + LIKED);

  private final Disk disk = new SimulatedDisk();
  private byte[] checkpoint;
  private byte[] whole;

  @BeforeEach
  void fill() throws IOException {
    DataGroupStateMachine store = open(1, directories(), Optional.empty());
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE);
    batch.append(1, null, ByteBuffer.wrap("a".getBytes(UTF_8)), List.of());
    store.apply(
        new Entry(
            1,
            1,
            10,
            DataEntryCodec.encode(
                List.of(
                    new CreatePartition(LIKED, "liked", 0, CONFIG),
                    new Append(LIKED, 0, batch.build(), Optional.empty())))));
    Capture capture = store.capture();
    capture.force();
    checkpoint = capture.state();
    store.close();
    whole = disk.readAll(PLAIN.resolve(PartitionMetadata.FILE_NAME));
  }

  /** Another group may drop its partition while this one looks at all directories. */
  @Test
  void aDirectoryThatIsMovedMeanwhileBelongsToNobody() throws IOException {
    InvocationHandler movesAfterTheLook =
        (_, method, arguments) -> {
          if (method.getName().equals("exists")) {
            boolean isThere = disk.exists((Path) arguments[0]);
            disk.rename(PLAIN, BROKER.resolve("topics/elsewhere"));
            return isThere;
          }
          return disk.readAll((Path) arguments[0]);
        };
    Disk moving =
        (Disk)
            Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, movesAfterTheLook);

    assertThat(PartitionMetadata.read(moving, PLAIN)).isEmpty();
  }

  @Test
  void aFlippedBitIsFoundAndMendedAndNothingIsRemoved() throws IOException {
    for (Path directory : List.of(PLAIN, LONG)) {
      if (directory.equals(LONG)) {
        disk.rename(PLAIN, LONG);
      }
      for (int bit = 0; bit < whole.length * 8; bit++) {
        byte[] damaged = whole.clone();
        damaged[bit / 8] ^= (byte) (1 << bit % 8);
        write(directory, damaged);

        assertServedAndMended(directory, "bit " + bit);
      }
    }
  }

  @Test
  void aFileThatIsCutAnywhereIsMended() throws IOException {
    for (int length = 0; length < whole.length; length++) {
      write(PLAIN, Arrays.copyOf(whole, length));

      assertServedAndMended(PLAIN, "length " + length);
    }
  }

  @Test
  void aFileWithoutItsChecksumIsWrittenAnew() throws IOException {
    String text = new String(whole, UTF_8);
    byte[] cut = text.substring(0, text.indexOf("crc32c: ")).getBytes(UTF_8);
    write(PLAIN, cut);

    assertThat(PartitionMetadata.read(disk, PLAIN)).isEmpty();
    assertServedAndMended(PLAIN, "cut");
  }

  @Test
  void aDirectoryThatWasMovedAsideIsMovedBackWithoutItsMetadata() throws IOException {
    Path aside = BROKER.resolve("topics/liked-0." + LIKED + ".deleted");
    disk.rename(PLAIN, aside);
    write(aside, new byte[] {1, 2, 3});

    assertServedAndMended(PLAIN, "moved aside");
  }

  /** Groups whose number is one bit away start first: what is theirs alone would be removed. */
  private void assertServedAndMended(Path directory, String what) throws IOException {
    PartitionDirectories directories = directories();
    for (int group : new int[] {0, 3, 5, 9}) {
      open(group, directories, Optional.empty()).close();
    }
    DataGroupStateMachine store = open(1, directories, Optional.of(checkpoint));
    assertThat(store.reader().extent(LIKED, 0).orElseThrow().endOffset()).as(what).isEqualTo(1);
    assertThat(store.reader().extent(LIKED, 0).orElseThrow().sizeBytes()).as(what).isPositive();
    assertThat(store.partitions().iterator().next().repair().knownCorruptRanges())
        .as(what)
        .isEmpty();
    assertThat(disk.readAll(directory.resolve(PartitionMetadata.FILE_NAME)))
        .as(what)
        .isEqualTo(whole);
    store.close();
  }

  private void write(Path directory, byte[] bytes) throws IOException {
    disk.writeDurably(directory.resolve(PartitionMetadata.FILE_NAME), bytes);
  }

  private PartitionDirectories directories() throws IOException {
    return PartitionDirectories.open(disk, BROKER);
  }

  private DataGroupStateMachine open(
      int group, PartitionDirectories directories, Optional<byte[]> from) throws IOException {
    DataGroupStateMachine store =
        new DataGroupStateMachine(
            group, disk, directories, new OpenFileCache(10), PartitionListener.NONE);
    store.restore(from);
    return store;
  }
}
