package io.ottla.cluster.runtime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the data directories of earlier builds are rejected, and stay unchanged. */
class LegacyDataDirectoryTest {
  /** A data directory with three brokers, a topic and a consumer group. */
  private static final String ARCHIVE = "/data-of-2026-12-21.zip";

  /** The last version of development builds. It had the feature levels 1 and 2. */
  private static final int OLD_VERSION = 4;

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

    assertRejectedUnchanged(() -> TestDeployment.open(directory));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void rejectsEachOldFeatureLevelBeforeJoiningOrRecovering(int level) throws IOException {
    createCluster();
    markAsOld(directory, level);
    Deployment.NodeJoiner joiner =
        () -> {
          throw new IOException("joined");
        };

    assertRejectedUnchanged(() -> TestDeployment.open(directory));
    assertRejectedUnchanged(() -> Deployment.open(TestDeployment.config(directory), joiner));
    assertRejectedUnchanged(
        () -> OfflineRecovery.open(List.of(directory), new SystemDisk(), InstantSource.system()));
  }

  @Test
  void rejectsOldBrokerDirectoryInACurrentCluster() throws IOException {
    createCluster();
    markAsOld(directory.resolve("c1/broker-1"), 1);

    assertRejectedUnchanged(() -> TestDeployment.open(directory));
  }

  @Test
  void rejectsOldBrokerDirectoryWithoutItsCluster() throws IOException {
    createCluster();
    markAsOld(directory, 1);
    for (Path file : readFiles(directory).keySet()) {
      if (!file.startsWith(directory.resolve("c1/broker-1"))) {
        Files.delete(file);
      }
    }

    assertRejectedUnchanged(() -> TestDeployment.open(directory));
  }

  @Test
  void rejectsOldNodeWithoutADeploymentFile() throws IOException {
    String node = "{\n  \"version\" : 0,\n  \"crc32c\"";
    Files.write(directory.resolve("node.json"), OtherFormatFiles.withMarkers(node, OLD_VERSION, 1));

    assertRejectedUnchanged(() -> TestDeployment.open(directory));
  }

  private void createCluster() throws IOException {
    try (var server = TestDeployment.open(directory)) {
      server.createCluster("c1", 1);
    }
  }

  private static void markAsOld(Path root, int level) throws IOException {
    for (Path file : readFiles(root).keySet()) {
      String text = Files.readString(file, ISO_8859_1);
      if (text.startsWith("{\n  \"version\"")) {
        Files.write(file, OtherFormatFiles.withMarkers(Files.readString(file), OLD_VERSION, level));
      }
    }
  }

  private void assertRejectedUnchanged(ThrowingCallable open) throws IOException {
    Map<Path, ByteBuffer> before = readFiles(directory);

    assertThatThrownBy(open).hasMessageContainingAll("an older build", "no files were modified");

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
