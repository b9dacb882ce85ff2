package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests opening a data directory written by an older version, with three brokers, a topic and a
 * consumer group.
 */
class LegacyDataDirectoryTest {
  private static final String ARCHIVE = "/data-of-2026-12-21.zip";

  @TempDir private Path directory;

  @Test
  void keepsClusterOfflineAndLeavesSegmentsUnchanged() throws IOException {

    unpackInto(directory);
    Map<Path, ByteBuffer> before = readSegments(directory);

    try (TestDeployment deployment = TestDeployment.open(directory)) {
      assertThat(deployment.deployment().offlineClusters())
          .extracting(OfflineCluster::logDirectory)
          .containsExactly("c1");
    }

    assertThat(readSegments(directory)).isNotEmpty().isEqualTo(before);
  }

  private static Map<Path, ByteBuffer> readSegments(Path data) throws IOException {
    Map<Path, ByteBuffer> segments = new HashMap<>();
    try (Stream<Path> paths = Files.walk(data)) {
      for (Path path : paths.filter(file -> file.toString().endsWith("0.log")).toList()) {
        segments.put(path, ByteBuffer.wrap(Files.readAllBytes(path)));
      }
    }
    return segments;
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
