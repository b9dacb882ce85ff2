package io.ottla.torture.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaFilesTest {
  private static final String FIRST_SEGMENT = "00000000000000000000.log";
  private static final String SECOND_SEGMENT = "00000000000000000100.log";

  @TempDir private Path clusterDirectory;

  @Test
  void acceptsIdenticalReplicas() throws IOException {
    write(1, FIRST_SEGMENT, "abc");
    write(2, FIRST_SEGMENT, "abc");
    write(1, SECOND_SEGMENT, "def");
    write(2, SECOND_SEGMENT, "def");
    write(1, "00000000000000000000.index", "x");

    assertThat(differences(2)).isEmpty();
  }

  @Test
  void detectsMissingClosedSegment() throws IOException {
    write(1, FIRST_SEGMENT, "abc");
    write(1, SECOND_SEGMENT, "def");
    write(2, SECOND_SEGMENT, "def");

    assertThat(differences(2)).singleElement().asString().contains(FIRST_SEGMENT);
  }

  @Test
  void detectsMissingReplica() throws IOException {
    write(1, FIRST_SEGMENT, "abc");
    write(2, FIRST_SEGMENT, "abc");
    Files.createDirectories(clusterDirectory.resolve("broker-3/topics"));

    assertThat(differences(3)).singleElement().asString().contains("broker-3", "orders-0");
    assertThat(differences(6)).as("brokers of another cell need no replica").hasSize(1);
  }

  @Test
  void detectsPartitionMissingOnAllBrokers() throws IOException {
    write(1, FIRST_SEGMENT, "abc");
    write(2, FIRST_SEGMENT, "abc");

    assertThat(new ReplicaFiles(clusterDirectory, 2, Map.of("orders", 2)).differences())
        .hasSize(2)
        .allMatch(line -> line.endsWith("has no orders-1"));
  }

  @Test
  void recognizesReplicaDirectoryWithSuffix() throws IOException {
    write(1, FIRST_SEGMENT, "abc");
    write("orders-0.a1b2.17", 2, FIRST_SEGMENT, "abd");
    write("orders-0.a1b2.deleted", 2, FIRST_SEGMENT, "abc");

    assertThat(differences(2)).singleElement().asString().contains("differ at byte 2");

    write("orders-0", 2, FIRST_SEGMENT, "nobody's");
    String metadata = "version: 0\n";
    CRC32C checksum = new CRC32C();
    checksum.update(metadata.getBytes(StandardCharsets.UTF_8));
    write(
        "orders-0.a1b2.17",
        2,
        "partition.metadata",
        "%scrc32c: %08x\n".formatted(metadata, checksum.getValue()));

    assertThat(differences(2)).singleElement().asString().contains("differ at byte 2");
  }

  @Test
  void ignoresCompactedSegmentPendingDeletion() throws IOException {
    writeOrders(2);
    write("__consumer_offsets-0", 1, FIRST_SEGMENT, "abc");
    write("__consumer_offsets-0", 1, SECOND_SEGMENT, "def");
    write("__consumer_offsets-0", 2, SECOND_SEGMENT, "def");

    assertThat(differences(2)).isEmpty();
  }

  @Test
  void detectsChangedAndTruncatedSegments() throws IOException {
    write(1, FIRST_SEGMENT, "abc");
    write(2, FIRST_SEGMENT, "abd");
    write(3, FIRST_SEGMENT, "ab");

    assertThat(differences(3)).hasSize(2);
  }

  @Test
  void allowsShorterButNotDivergentLastSegmentInInternalTopic() throws IOException {
    writeOrders(3);
    write("__consumer_offsets-0", 3, FIRST_SEGMENT, "abc");
    write("__consumer_offsets-0", 1, FIRST_SEGMENT, "abc");
    write("__consumer_offsets-0", 2, FIRST_SEGMENT, "ab");
    assertThat(differences(3)).isEmpty();

    write("__consumer_offsets-0", 3, FIRST_SEGMENT, "axc");
    assertThat(differences(3)).hasSize(1);
  }

  @Test
  void detectsMissingLastSegment() throws IOException {
    write(1, FIRST_SEGMENT, "abc");
    write(1, SECOND_SEGMENT, "def");
    write(2, FIRST_SEGMENT, "abc");

    assertThat(differences(2)).hasSize(1);
  }

  private List<String> differences(int brokers) throws IOException {
    return new ReplicaFiles(clusterDirectory, brokers, Map.of("orders", 1)).differences();
  }

  private void writeOrders(int brokers) throws IOException {
    for (int broker = 1; broker <= brokers; broker++) {
      write(broker, FIRST_SEGMENT, "abc");
    }
  }

  private void write(int broker, String name, String content) throws IOException {
    write("orders-0", broker, name, content);
  }

  private void write(String partition, int broker, String name, String content) throws IOException {
    Path directory = clusterDirectory.resolve("broker-" + broker + "/topics/" + partition);
    Files.createDirectories(directory);
    Files.writeString(directory.resolve(name), content);
  }
}
