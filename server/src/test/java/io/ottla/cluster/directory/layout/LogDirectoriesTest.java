package io.ottla.cluster.directory.layout;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceException;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogDirectoriesTest {
  @TempDir Path dataDirectory;

  @ParameterizedTest
  @ValueSource(strings = {"node.json", "node.copy", "node.json.tmp", "a/recovery.json"})
  void rejectsReservedName(String path) {
    assertThrows(
        ServiceException.class, () -> new LogDirectories(List.of(dataDirectory)).validate(path));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "../x",
        "/etc",
        "a/../b",
        "..",
        ".",
        "",
        "a//b",
        "a/",
        "/a",
        "a/b/c/d/e",
        "a\\b",
        "a\0b",
        "-a",
        ".a",
        "a/.b",
        "a b",
        "%2e%2e",
        "a/%2f",
        "ä",
        "~",
        "C:",
        "a\nb"
      })
  void rejectsPathThatCouldEscapeDataDirectory(String unsafePath) {
    var directories = new LogDirectories(List.of(dataDirectory));

    assertThat(errorOf(() -> directories.validate(unsafePath)).attributes())
        .contains(new ErrorDetail.Field("log_directory"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"c1", "a/b", "a/b/c/d", "A.b_c-9", "0"})
  void acceptsRelativePathOfUpToFourSegments(String validPath) {
    var directories = new LogDirectories(List.of(dataDirectory));

    directories.validate(validPath);
  }

  @Test
  void rejectsPathThroughSymbolicLink(@TempDir Path elsewhere) throws IOException {
    Files.createDirectories(dataDirectory.resolve("real"));
    Files.createSymbolicLink(dataDirectory.resolve("link"), elsewhere);
    Files.createSymbolicLink(dataDirectory.resolve("real/inner"), elsewhere);
    var directories = new LogDirectories(List.of(dataDirectory));

    assertThrows(ServiceException.class, () -> directories.validate("link"));
    assertThrows(ServiceException.class, () -> directories.validate("link/x"));
    assertThrows(ServiceException.class, () -> directories.validate("real/inner/x"));
    directories.validate("real/other");
  }

  @Test
  void rejectsSymbolicLinkInSecondDataDirectory(@TempDir Path second, @TempDir Path elsewhere)
      throws IOException {
    Files.createSymbolicLink(second.resolve("c1"), elsewhere);
    var directories = new LogDirectories(List.of(dataDirectory, second));

    assertThrows(ServiceException.class, () -> directories.validate("c1"));
  }

  @Test
  void acceptedPathsStayInsideDataDirectory() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    var directories = new LogDirectories(List.of(dataDirectory));
    String alphabet = "ab./\\-_~%2 \0é:";
    int accepted = 0;

    for (int i = 0; i < 20_000; i++) {
      StringBuilder name = new StringBuilder();
      for (int length = random.nextInt(12); length >= 0; length--) {
        name.append(alphabet.charAt(random.nextInt(alphabet.length())));
      }
      try {
        directories.validate(name.toString());
      } catch (ServiceException e) {
        continue;
      }
      accepted++;
      Path path = directories.clusterDirectories(name.toString()).getFirst();
      assertThat(path.normalize()).as("seed %d", seed).startsWithRaw(dataDirectory);
      assertThat(path.normalize()).as("seed %d", seed).isEqualTo(path);
    }

    assertThat(accepted).as("seed %d", seed).isPositive();
  }

  @Test
  void directoriesOverlapOnlyIfEqualOrNested() {
    assertThat(LogDirectories.overlap("a", "a")).isTrue();
    assertThat(LogDirectories.overlap("a", "a/b")).isTrue();
    assertThat(LogDirectories.overlap("a/b/c", "a/b")).isTrue();
    assertThat(LogDirectories.overlap("a/b", "a/c")).isFalse();
    assertThat(LogDirectories.overlap("a", "ab")).isFalse();
  }
}
