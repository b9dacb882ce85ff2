package io.ottla.cluster.directory.identity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChecksummedJsonTest {
  private final ChecksummedJson<DeploymentFile> json =
      new ChecksummedJson<>(new SystemDisk(), DeploymentFile.class);
  private final DeploymentFile value =
      new DeploymentFile(
          FormatVersion.CURRENT,
          1,
          new UUID(7, 8),
          5,
          3,
          List.of("c1", "sub/c2-ä"),
          TopicClaims.NONE,
          RestoreLog.EMPTY,
          Optional.empty());
  private Path path;

  @BeforeEach
  void choosePath(@TempDir Path directory) {
    path = directory.resolve("deployment.json");
  }

  @Test
  void roundTripsValue() throws IOException {
    json.write(List.of(path), value);

    assertThat(json.read(path)).contains(value);

    assertThat(Files.readString(path)).contains("\"next_cluster_number\" : 3");
  }

  @Test
  void detectsEveryBitFlipAndTruncation() throws IOException {
    json.write(List.of(path), value);
    byte[] intact = Files.readAllBytes(path);

    for (int bit = 0; bit < intact.length * 8; bit++) {
      byte[] flipped = intact.clone();
      flipped[bit / 8] ^= (byte) (1 << bit % 8);
      Files.write(path, flipped);
      assertThat(readCopies(path).isLost()).as("bit %d", bit).isTrue();
    }
    for (int length = 0; length < intact.length; length++) {
      Files.write(path, Arrays.copyOf(intact, length));
      assertThat(readCopies(path).isLost()).as("length %d", length).isTrue();
    }
  }

  @Test
  void distinguishesNewerFormatFromCorruption() throws IOException {
    String body =
        "{\n  \"version\" : %d,\n  \"unheard_of\" : true".formatted(FormatVersion.CURRENT + 1);
    Files.write(path, ChecksummedJson.appendChecksum(body).getBytes(UTF_8));

    assertThatThrownBy(() -> readCopies(path))
        .isInstanceOf(UnsupportedFormatException.class)
        .hasMessageContaining("no files were modified");
  }

  @Test
  void distinguishesUnreadableFileFromMissingFile() throws IOException {
    Files.createDirectory(path);

    assertThatThrownBy(readCopies(path)::requireReadable).isInstanceOf(IOException.class);
    assertThat(readCopies(path).isLost()).isTrue();
    assertThat(readCopies(path.resolveSibling("other")).isLost()).isFalse();
  }

  @Test
  void repairsAllWritableCopiesFromNewest() throws IOException {
    DeploymentFile newer = value.nextRevision(4, List.of());
    Path blocked =
        Files.createDirectories(path.resolveSibling("blocked").resolve("full")).getParent();
    List<Path> paths =
        List.of(path, path.resolveSibling("newer"), path.resolveSibling("missing"), blocked);
    json.write(paths.subList(0, 1), value);
    json.write(paths.subList(1, 2), newer);

    var copies = RedundantFile.read(json, paths);
    copies.repair(paths, copies.newest(DeploymentFile::revision).orElseThrow(), false);

    assertThat(RedundantFile.read(json, paths).intactCopies().values())
        .containsExactly(newer, newer, newer);
    assertThatThrownBy(() -> copies.repair(List.of(blocked), newer, false))
        .isInstanceOf(IOException.class);
  }

  private RedundantFile<DeploymentFile> readCopies(Path file) throws IOException {
    return RedundantFile.read(json, List.of(file));
  }
}
