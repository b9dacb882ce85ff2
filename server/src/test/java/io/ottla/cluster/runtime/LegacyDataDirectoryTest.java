package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests opening a data directory written by an older version, with three brokers, a topic and a
 * consumer group.
 */
class LegacyDataDirectoryTest {
  private static final String ARCHIVE = "/data-of-2026-12-21.zip";

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rejectsPreviousFormatWithoutModifyingAnyFile(boolean isDeploymentFileLost)
      throws IOException {
    unpackInto(directory);
    if (isDeploymentFileLost) {
      Files.delete(directory.resolve("deployment.json"));
      Files.deleteIfExists(directory.resolve("deployment.copy"));
    }
    Map<Path, ByteBuffer> before = readFiles(directory);

    assertThatThrownBy(() -> TestDeployment.open(directory))
        .hasMessageContainingAll("an older build", "no files were modified");

    assertThat(readFiles(directory)).isEqualTo(before);
  }

  private static Map<Path, ByteBuffer> readFiles(Path data) throws IOException {
    Map<Path, ByteBuffer> contents = new HashMap<>();
    try (Stream<Path> paths = Files.walk(data)) {
      for (Path path :
          paths
              .filter(Files::isRegularFile)
              .filter(file -> !file.toString().endsWith("lock"))
              .toList()) {
        contents.put(path, ByteBuffer.wrap(Files.readAllBytes(path)));
      }
    }
    return contents;
  }

  private static void unpackInto(Path data) throws IOException {
    try (InputStream archive = LegacyDataDirectoryTest.class.getResourceAsStream(ARCHIVE);
        ZipInputStream entries = new ZipInputStream(archive)) {
      ZipEntry entry = entries.getNextEntry();
      while (entry != null) {
        Path path = data.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(path);
        } else {
          Files.createDirectories(path.getParent());
          Files.copy(entries, path);
        }
        entry = entries.getNextEntry();
      }
    }
  }
}
