package io.ottla.cluster.node.reassignment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.DirectoryCopy;
import io.ottla.replication.copy.DiskReserveException;
import io.ottla.replication.copy.TransferSource;
import io.ottla.state.datagroup.PartitionMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryCopyTest {
  @Test
  void laterPassFetchesOnlyChangedChunks(@TempDir Path from, @TempDir Path to) throws IOException {
    byte[] bytes = new byte[3 * TransferSource.CHUNK_BYTES];
    new Random(1).nextBytes(bytes);
    List<String> names = List.of("closed", "active", "overwritten", "removed", "broker.json");
    for (String name : names) {
      Files.setLastModifiedTime(
          Files.write(from.resolve(name), bytes), FileTime.from(Instant.now().minusSeconds(60)));
    }
    ReassignmentSource source = new ReassignmentSource(new SystemDisk(), from);
    DirectoryCopy copy = new DirectoryCopy(new SystemDisk(), to, CopyContext.withoutReserve());
    assertThat(copy.runPass(source, 1, false, (_, _, _) -> {})).isEqualTo(4L * bytes.length);
    assertThatThrownBy(() -> source.files(ReassignmentSource.FINAL_FILE_LIST_ID))
        .hasMessage("the broker is still running");

    Files.write(from.resolve("active"), new byte[10], StandardOpenOption.APPEND);
    Files.write(from.resolve("overwritten"), new byte[10], StandardOpenOption.WRITE);
    Files.delete(from.resolve("removed"));
    source.markStopped();

    assertThat(copy.runPass(source, ReassignmentSource.FINAL_FILE_LIST_ID, true, (_, _, _) -> {}))
        .isEqualTo(TransferSource.CHUNK_BYTES + 10L);
    assertThat(to.toFile().list()).containsExactlyInAnyOrderElementsOf(names.subList(0, 3));
    for (String name : names.subList(0, 3)) {
      assertThat(Files.mismatch(from.resolve(name), to.resolve(name))).as(name).isEqualTo(-1);
    }
  }

  @Test
  void skipsJournalFilesDeletedWhileSegmentsAreCopied(@TempDir Path from, @TempDir Path to)
      throws IOException {
    Path journal =
        Files.write(Files.createDirectory(from.resolve("raft")).resolve("old"), new byte[100]);
    Files.write(Files.createDirectory(from.resolve("topics")).resolve("segment"), new byte[10]);

    long fetchedBytes =
        new DirectoryCopy(new SystemDisk(), to, CopyContext.withoutReserve())
            .runPass(
                new ReassignmentSource(new SystemDisk(), from),
                1,
                false,
                (_, _, _) -> Files.deleteIfExists(journal));

    assertThat(fetchedBytes).isEqualTo(10);
  }

  @Test
  void handoverComparesOnlyTheEndOfAGrownSegment(@TempDir Path from, @TempDir Path to)
      throws IOException {
    byte[] bytes = new byte[8 * TransferSource.CHUNK_BYTES];
    Path segment = writePartition(from, bytes);
    ReassignmentSource source = new ReassignmentSource(new SystemDisk(), from);
    DirectoryCopy copy = new DirectoryCopy(new SystemDisk(), to, CopyContext.withoutReserve());
    copy.runPass(source, 1, false, (_, _, _) -> {});
    Files.write(segment, new byte[10], StandardOpenOption.APPEND);
    source.markStopped();
    List<Integer> fetchedByChunk = new ArrayList<>();

    copy.runPass(
        source,
        ReassignmentSource.FINAL_FILE_LIST_ID,
        true,
        (_, _, fetched) -> fetchedByChunk.add(fetched));

    assertThat(fetchedByChunk).containsExactly(0, 10);
    assertThat(Files.mismatch(segment, to.resolve(from.relativize(segment)))).isEqualTo(-1);
  }

  @Test
  void segmentOfARecreatedTopicIsComparedInFull(@TempDir Path from, @TempDir Path to)
      throws IOException {
    writePartition(from, new byte[TransferSource.CHUNK_BYTES]);
    ReassignmentSource source = new ReassignmentSource(new SystemDisk(), from);
    DirectoryCopy copy = new DirectoryCopy(new SystemDisk(), to, CopyContext.withoutReserve());
    copy.runPass(source, 1, false, (_, _, _) -> {});
    byte[] sameEnd = new byte[TransferSource.CHUNK_BYTES + 1];
    sameEnd[0] = 1;
    Path segment = writePartition(from, sameEnd);

    copy.runPass(source, 2, false, (_, _, _) -> {});

    assertThat(Files.mismatch(segment, to.resolve(from.relativize(segment)))).isEqualTo(-1);
  }

  @Test
  void copyStopsAtTheReserveAndResumesAfterARestart(@TempDir Path from, @TempDir Path to)
      throws IOException {
    long chunkBytes = TransferSource.CHUNK_BYTES;
    Files.write(from.resolve("file"), new byte[3 * TransferSource.CHUNK_BYTES]);
    FaultInjectingDisk disk = new FaultInjectingDisk();
    disk.setSpace(
        _ -> new DiskSpace(3 * chunkBytes - to.resolve("file").toFile().length(), 3 * chunkBytes));
    CopyContext context = new CopyContext(_ -> chunkBytes);
    ReassignmentSource source = new ReassignmentSource(disk, from);

    assertThatThrownBy(
            () -> new DirectoryCopy(disk, to, context).runPass(source, 1, false, (_, _, _) -> {}))
        .isInstanceOf(DiskReserveException.class);
    assertThat(to.resolve("file")).hasSize(2 * chunkBytes);

    disk.setSpace(_ -> DiskSpace.UNBOUNDED);
    assertThat(new DirectoryCopy(disk, to, context).runPass(source, 2, false, (_, _, _) -> {}))
        .isEqualTo(chunkBytes);
  }

  /** Writes a partition with a new topic id, and returns the path of its only segment. */
  private static Path writePartition(Path brokerDirectory, byte[] segment) throws IOException {
    Path directory = Files.createDirectories(brokerDirectory.resolve("topics/t-0"));
    Path metadata =
        Files.write(
            directory.resolve("partition.metadata"),
            new PartitionMetadata(UUID.randomUUID(), "t", 0, 1, 1).toBytes());
    Files.setLastModifiedTime(metadata, FileTime.from(Instant.now().minusSeconds(60)));
    return Files.write(directory.resolve("00000000000000000000.log"), segment);
  }
}
