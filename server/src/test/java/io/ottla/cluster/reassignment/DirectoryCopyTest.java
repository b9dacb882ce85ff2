package io.ottla.cluster.reassignment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.DirectoryCopy;
import io.ottla.replication.copy.TransferSource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Random;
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
    assertThatThrownBy(() -> source.files(ReassignmentSource.FINAL_MANIFEST_ID))
        .hasMessage("the broker is still running");

    Files.write(from.resolve("active"), new byte[10], StandardOpenOption.APPEND);
    Files.write(from.resolve("overwritten"), new byte[10], StandardOpenOption.WRITE);
    Files.delete(from.resolve("removed"));
    source.markStopped();

    assertThat(copy.runPass(source, ReassignmentSource.FINAL_MANIFEST_ID, true, (_, _, _) -> {}))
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
}
