package io.ottla.cluster.directory.identity;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChecksummedJsonTest {
  private final ChecksummedJson<DeploymentFile> json =
      new ChecksummedJson<>(new SystemDisk(), DeploymentFile.class);
  private final DeploymentFile value =
      new DeploymentFile(2, 2, new UUID(7, 8), 5, 3, List.of("c1", "sub/c2-ä"));
  private Path path;

  @BeforeEach
  void choosePath(@TempDir Path directory) {
    path = directory.resolve("deployment.json");
  }

  @Test
  void whatIsWrittenIsReadAgain() throws IOException {
    json.write(List.of(path), value);

    assertThat(json.read(path)).contains(value);

    assertThat(Files.readString(path)).contains("\"next_cluster_number\" : 3");
  }

  @Test
  void everyChangedBitAndEveryMissingTailIsDamage() throws IOException {
    json.write(List.of(path), value);
    byte[] whole = Files.readAllBytes(path);

    for (int bit = 0; bit < whole.length * 8; bit++) {
      byte[] flipped = whole.clone();
      flipped[bit / 8] ^= (byte) (1 << bit % 8);
      Files.write(path, flipped);
      assertThat(copies(path).areLost()).as("bit %d", bit).isTrue();
    }
    for (int length = 0; length < whole.length; length++) {
      Files.write(path, Arrays.copyOf(whole, length));
      assertThat(copies(path).areLost()).as("length %d", length).isTrue();
    }
  }

  @Test
  void aNewerBuildsFileIsToldFromADamagedOne() throws IOException {
    String body = "{\n  \"version\" : 9,\n  \"unheard_of\" : true";
    Files.write(path, ChecksummedJson.sealed(body).getBytes(UTF_8));

    assertThatThrownBy(() -> copies(path))
        .isInstanceOf(NewerFormatException.class)
        .hasMessageContaining("nothing was touched");
  }

  @Test
  void whatCannotBeReadIsNotMissing() throws IOException {
    Files.createDirectory(path);

    assertThatThrownBy(copies(path)::requireReadable).isInstanceOf(IOException.class);
    assertThat(copies(path).areLost()).isTrue();
    assertThat(copies(path.resolveSibling("other")).areLost()).isFalse();
  }

  @Test
  void theNewestCopyMendsAllThatCanBeWritten() throws IOException {
    DeploymentFile newer = value.next(4, List.of());
    Path blocked =
        Files.createDirectories(path.resolveSibling("blocked").resolve("full")).getParent();
    List<Path> paths =
        List.of(path, path.resolveSibling("newer"), path.resolveSibling("missing"), blocked);
    json.write(paths.subList(0, 1), value);
    json.write(paths.subList(1, 2), newer);

    var copies = RedundantFile.read(json, paths);
    copies.mend(paths, copies.newest(DeploymentFile::revision).orElseThrow(), false);

    assertThat(RedundantFile.read(json, paths).whole().values())
        .containsExactly(newer, newer, newer);
    assertThatThrownBy(() -> copies.mend(List.of(blocked), newer, false))
        .isInstanceOf(IOException.class);
  }

  private RedundantFile<DeploymentFile> copies(Path one) throws IOException {
    return RedundantFile.read(json, List.of(one));
  }
}
