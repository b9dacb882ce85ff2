package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.cluster.runtime.QuarantineListing.ListedDirectory;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.service.admin.DescribeClusters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests broker startup with partition directories whose metadata file is missing, corrupt or
 * unreadable.
 */
class UnknownPartitionsTest {
  private static final String METADATA_FILE = "partition.metadata";

  @TempDir Path data;

  private final AckedEvents events = new AckedEvents("c1");
  private Path topics;

  @BeforeEach
  void createCluster() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("t", 3);
      events.publish(deployment, 10);
    }
    topics = data.resolve("c1/broker-1/topics");
    Files.write(topics.resolve("t-0").resolve(METADATA_FILE), new byte[] {1, 2, 3});
  }

  @Test
  void quarantinesAndReportsDirectoryThatBelongsToNoGroup() throws IOException {
    Path unknown = Files.createDirectory(topics.resolve("lost-0"));
    Files.write(unknown.resolve("00000000000000000000.log"), new byte[1234]);
    Path file = Files.write(topics.resolve("note.txt"), new byte[] {1});

    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      events.awaitAll(deployment);

      List<ListedDirectory> quarantined = quarantinedDirectories(deployment);
      assertThat(quarantined).hasSize(1);
      assertThat(quarantined.getFirst().reason()).isEqualTo("unknown-partitions");
      assertThat(quarantined.getFirst().sizeBytes()).isEqualTo(1234);
      assertThat(Path.of(quarantined.getFirst().path(), "topics/lost-0/00000000000000000000.log"))
          .hasSize(1234);
      assertThat(unknown).doesNotExist();
      assertThat(file).exists();
    }
  }

  @Test
  void doesNotTreatUnreadableMetadataAsMissing() throws IOException {
    FaultInjectingDisk disk = new FaultInjectingDisk();
    disk.setFault((operation, path) -> {
      if (operation == Operation.READ && path.endsWith(METADATA_FILE)) {
        throw new IOException("Input/output error: " + path);
      }
    });

    try (var deployment = TestDeployment.open(TestDeployment.config(disk, data))) {
      Broker broker = deployment.deployment().find("c1").orElseThrow().brokers().getFirst();
      assertThat(broker.state()).isEqualTo(BrokerState.FAILED);
      assertThat(quarantinedDirectories(deployment)).isEmpty();
    }
    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      events.awaitAll(deployment);
      assertThat(quarantinedDirectories(deployment)).isEmpty();
    }
  }

  private static List<ListedDirectory> quarantinedDirectories(TestDeployment deployment) {
    return new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
        .describe("c1")
        .quarantined()
        .orElseThrow();
  }
}
