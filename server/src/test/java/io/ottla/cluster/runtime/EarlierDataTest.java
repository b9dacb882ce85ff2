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

/** A data directory that an earlier build has written: three brokers, a topic and a group. */
class EarlierDataTest {
  private static final String DATA = "/data-of-2026-12-21.zip";

  @TempDir private Path directory;

  @Test
  void itIsRefusedAndItsEventsStay() throws IOException {

    unpackInto(directory);
    Map<Path, ByteBuffer> before = segments(directory);

    try (TestDeployment test = TestDeployment.open(directory)) {
      assertThat(test.deployment().notServed())
          .extracting(OfflineCluster::logDirectory)
          .containsExactly("c1");
    }

    assertThat(segments(directory)).isNotEmpty().isEqualTo(before);
  }

  private static Map<Path, ByteBuffer> segments(Path data) throws IOException {
    Map<Path, ByteBuffer> segments = new HashMap<>();
    try (Stream<Path> paths = Files.walk(data)) {
      for (Path path : paths.filter(each -> each.toString().endsWith("0.log")).toList()) {
        segments.put(path, ByteBuffer.wrap(Files.readAllBytes(path)));
      }
    }
    return segments;
  }

  private static void unpackInto(Path data) throws IOException {
    try (InputStream packed = EarlierDataTest.class.getResourceAsStream(DATA);
        ZipInputStream entries = new ZipInputStream(packed)) {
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
