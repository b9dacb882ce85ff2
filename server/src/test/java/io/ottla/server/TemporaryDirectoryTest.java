package io.ottla.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.gzip.GzipMembers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the fallback directory for native libraries, which is used when they cannot be loaded from
 * the default temporary directory.
 */
class TemporaryDirectoryTest {
  @TempDir Path directory;

  private TemporaryDirectory findFallback() {
    return TemporaryDirectory.find(
        directory.resolve("missing"), List.of(directory.resolve("data")));
  }

  @Test
  void secondProcessDoesNotDeleteFilesOfFirst() throws IOException {
    Path first = findFallback().fallback.orElseThrow();
    Files.createFile(first.resolve("library.so"));

    Path second = findFallback().fallback.orElseThrow();

    assertThat(first.resolve("library.so")).exists();
    assertThat(second).isNotEqualTo(first);
  }

  @Test
  void lockHolderDeletesFilesLeftByKilledProcesses() throws IOException {
    Path staleDirectory = findFallback().fallback.orElseThrow();
    Files.createFile(staleDirectory.resolve("library.so"));
    Files.createFile(staleDirectory.resolveSibling("of-an-older-build.so"));

    TemporaryDirectory current = findFallback();
    current.deleteStaleDirectories();

    assertThat(staleDirectory.getParent())
        .isDirectoryContaining(current.fallback.orElseThrow()::equals);
    assertThat(staleDirectory.getParent().toFile().list()).hasSize(1);
  }

  @Test
  void createdDirectoriesAreAccessibleOnlyByOwner() throws IOException {
    Path processDirectory = findFallback().fallback.orElseThrow();

    for (Path created :
        List.of(
            processDirectory,
            processDirectory.getParent(),
            processDirectory.getParent().getParent())) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(created)))
          .as(created.toString())
          .isEqualTo("rwx------");
    }
  }

  @Tag("merge")
  @Test
  void libdeflateLoadsFromTheFallback() throws IOException {
    Process process =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory.resolve("missing"),
                "-cp",
                System.getProperty("java.class.path"),
                GzipProbe.class.getName(),
                directory.resolve("data").toString())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .contains("libdeflate=true");
  }

  static final class GzipProbe {
    static void main(String[] arguments) {
      TemporaryDirectory.choose(List.of(Path.of(arguments[0])));
      var member = new ByteArrayOutputStream();
      GzipMembers.compress(new byte[1], 0, 1, member);
      var content = GzipMembers.tryDecompress(ByteBuffer.wrap(member.toByteArray()), 1);
      IO.println("libdeflate=" + content.isPresent());
    }
  }

  @Test
  void usesDefaultDirectoryWhenPossible() {
    TemporaryDirectory temporaryDirectory =
        TemporaryDirectory.find(directory, List.of(directory.resolve("data")));

    assertThat(temporaryDirectory.fallback).isEmpty();
    assertThat(directory.resolve("data")).doesNotExist();
  }
}
