package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.state.datagroup.PartitionDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests rebuilding a replica on a broker whose partition directories are named differently from
 * those of the source. A directory's owner is determined by its metadata file, not by its name.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("merge")
class RebuildDirectoryConflictTest {
  private static final SystemDisk DISK = new SystemDisk();
  private static final List<Path> PARTITION_DIRECTORIES =
      List.of(Path.of("topics/t-0"), Path.of("topics/t-1"), Path.of("topics/t-2"));

  private static final AckedEvents INITIAL_EVENTS = new AckedEvents("c1");

  @TempDir static Path template;
  @TempDir Path data;

  private final AckedEvents events = INITIAL_EVENTS.copy();
  private Path brokerDirectory;
  private Path topics;

  @BeforeAll
  static void createCluster() throws IOException {
    try (var deployment = TestDeployment.open(template)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      INITIAL_EVENTS.publish(deployment, 30);
      // Broker 3 may lag, because the other two suffice for an ack.
      await()
          .until(() ->
              PartitionDirectories.readGroups(DISK, template.resolve("c1/broker-3"))
                  .keySet()
                  .containsAll(PARTITION_DIRECTORIES));
    }
  }

  @BeforeEach
  void copyCluster() throws IOException {
    AckedEvents.copyTree(template, data);
    brokerDirectory = data.resolve("c1/broker-3");
    topics = brokerDirectory.resolve("topics");
  }

  private void assertInSyncAfterRestart() throws IOException {
    for (int start = 0; start < 2; start++) {
      try (var deployment = TestDeployment.open(data)) {
        deployment.awaitReady();
        AckedEvents.awaitInSync(deployment, "c1", 3);
        events.publish(deployment, 5);
        events.awaitAll(deployment);
        AckedEvents.awaitInSync(deployment, "c1", 3);
      }
    }
    Map<Path, Integer> sourceGroups =
        PartitionDirectories.readGroups(DISK, data.resolve("c1/broker-1"));
    Map<Path, Integer> rebuiltGroups = PartitionDirectories.readGroups(DISK, brokerDirectory);
    assertThat(rebuiltGroups.values()).containsExactlyInAnyOrderElementsOf(sourceGroups.values());
  }

  @Test
  void rebuildDoesNotOverwriteDirectoryOfAnotherGroup() throws IOException {
    DISK.deleteTree(topics.resolve("t-0"));
    int otherGroup =
        PartitionDirectories.readGroups(DISK, brokerDirectory).get(Path.of("topics/t-1"));
    Files.move(topics.resolve("t-1"), topics.resolve("t-0"));
    Files.writeString(topics.resolve("t-0/mark"), "the other group's");

    assertInSyncAfterRestart();

    assertThat(topics.resolve("t-0/mark")).hasContent("the other group's");
    assertThat(PartitionDirectories.readGroups(DISK, brokerDirectory))
        .containsEntry(Path.of("topics/t-0"), otherGroup);
  }

  @Test
  void rebuildDoesNotOverwriteDirectoryWithUnknownOwner() throws IOException {
    Files.move(topics.resolve("t-0"), topics.resolve("a"));
    DISK.deleteTree(brokerDirectory.resolve("raft"));
    Files.createDirectory(topics.resolve("t-0"));
    Files.writeString(topics.resolve("t-0/mark"), "unknown");

    assertInSyncAfterRestart();

    try (Stream<Path> files = Files.walk(data)) {
      assertThat(files.filter(path -> path.endsWith("t-0/mark")))
          .singleElement()
          .satisfies(path -> assertThat(path).hasContent("unknown"));
    }
  }

  @Test
  void rebuildDeletesOldDirectoryOfLostReplicaRegardlessOfName() throws IOException {
    Files.move(topics.resolve("t-0"), topics.resolve("a"));
    DISK.deleteTree(brokerDirectory.resolve("raft"));

    assertInSyncAfterRestart();

    assertThat(topics.resolve("a")).doesNotExist();
    assertThat(topics.resolve("t-0")).exists();
  }
}
