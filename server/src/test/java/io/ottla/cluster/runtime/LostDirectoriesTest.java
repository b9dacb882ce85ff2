package io.ottla.cluster.runtime;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.DescribeClusters;
import io.ottla.service.admin.DescribeTopics;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests startup with identity files and broker directories that are missing, corrupt or stale. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("soak")
class LostDirectoriesTest {
  @TempDir Path data;
  @TempDir Path otherData;

  private final AckedEvents events = new AckedEvents("c1");

  private void createCluster(int brokers, Path... dataDirectories) throws IOException {
    try (var deployment = TestDeployment.open(dataDirectories)) {
      deployment.createCluster("c1", brokers);
      deployment.createTopic("t", 3);
      events.publish(deployment, 20);
    }
  }

  private void assertServesAllEvents(Path... dataDirectories) throws IOException {
    try (var deployment = TestDeployment.open(dataDirectories)) {
      deployment.awaitReady();
      events.awaitAll(deployment);
      events.publish(deployment, 5);
      events.awaitAll(deployment);
    }
  }

  @Test
  void singleBrokerKeepsDataWithoutBrokerJson() throws IOException {
    createCluster(1, data);
    Files.delete(data.resolve("c1/broker-1/broker.json"));

    assertServesAllEvents(data);
  }

  @Test
  void singleBrokerKeepsDataWithoutIdentityFiles() throws IOException {
    createCluster(1, data);
    deleteIdentity(data.resolve("c1/broker-1"));

    assertServesAllEvents(data);
  }

  @Test
  void brokersKeepDataIfAllLackIdentityFiles() throws IOException {
    createCluster(3, data);
    for (int broker = 1; broker <= 3; broker++) {
      deleteIdentity(data.resolve("c1/broker-" + broker));
    }

    assertServesAllEvents(data);
  }

  @Test
  void clusterWithoutDirectoryCanBeDeletedAndKeepsItsNumber() throws IOException {
    createCluster(1, data, otherData);
    new SystemDisk().deleteTree(data.resolve("c1"));
    new SystemDisk().deleteTree(otherData.resolve("c1"));

    try (var deployment = TestDeployment.open(data, otherData)) {
      assertThat(new Readiness(deployment.deployment()).reasonsNotReady())
          .anyMatch(reason -> reason.contains("cluster delete --log-directory c1"));

      var clusters = new Clusters(deployment.deployment());
      assertThat(errorOf(() -> clusters.delete("c1", Consent.DEFAULT)).code())
          .isEqualTo(ErrorCode.CLUSTER_DAMAGED);
      clusters.deleteOffline("c1", Consent.DEFAULT);

      assertThat(new Readiness(deployment.deployment()).reasonsNotReady()).isEmpty();
    }
    try (var deployment = TestDeployment.open(data, otherData)) {
      deployment.createCluster("c1", 1);

      assertThat(deployment.deployment().onlineClusters().getFirst().identity().number()).isOne();
    }
  }

  @Test
  void nameAndLogDirectoryNeverSelectEachOthersCluster() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.deployment().createCluster(spec("orders", "orders-v2"));
      deployment.deployment().createCluster(spec("legacy", "orders"));
    }
    new SystemDisk().deleteTree(data.resolve("orders"));

    try (var deployment = TestDeployment.open(data)) {
      var clusters = new Clusters(deployment.deployment());

      assertThat(errorOf(() -> clusters.deleteOffline("orders-v2", Consent.DEFAULT)).code())
          .isEqualTo(ErrorCode.CLUSTER_NOT_FOUND);
      clusters.delete("orders", Consent.DEFAULT);
      assertThat(deployment.deployment().onlineClusters()).isEmpty();
      assertThat(deployment.deployment().offlineClusters()).hasSize(1);

      clusters.deleteOffline("orders", Consent.DEFAULT);
      assertThat(deployment.deployment().offlineClusters()).isEmpty();
    }
  }

  private static ClusterSpec spec(String name, String logDirectory) {
    return new ClusterSpec(name, 1, logDirectory, 1, 1, OptionalInt.empty(), OptionalInt.empty());
  }

  private static void deleteIdentity(Path broker) throws IOException {
    Files.delete(broker.resolve("broker.json"));
    Files.deleteIfExists(broker.resolve("broker.copy"));
  }

  @Test
  void quarantinesAndRebuildsOneBrokerWithoutIdentity() throws IOException {
    createCluster(3, data);
    deleteIdentity(data.resolve("c1/broker-2"));
    Files.writeString(data.resolve("c1/broker-2/topics/mark"), "still there");

    assertServesAllEvents(data);

    assertThat(quarantinedDirectories(data.resolve("c1"), 2))
        .singleElement()
        .satisfies(path -> {
          assertThat(path.getFileName().toString()).endsWith("-no-identity");
          assertThat(path.resolve("topics/mark")).hasContent("still there");
        });
  }

  private static List<Path> quarantinedDirectories(Path cluster, int broker) throws IOException {
    try (Stream<Path> entries = Files.list(cluster)) {
      return entries
          .filter(path ->
              path.getFileName().toString().startsWith("broker-" + broker + ".quarantined-"))
          .sorted()
          .toList();
    }
  }

  @Test
  void leavesDirectoryUnchangedIfTooFewPeersCanRebuildIt() throws IOException {
    createCluster(3, data);
    deleteIdentity(data.resolve("c1/broker-2"));
    AckedEvents.copyTree(data.resolve("c1/broker-3"), otherData.resolve("kept"));
    new SystemDisk().deleteTree(data.resolve("c1/broker-3"));

    try (var deployment = TestDeployment.open(data)) {
      assertThat(new Readiness(deployment.deployment()).reasonsNotReady())
          .anyMatch(
              reason -> reason.contains("broker 2") && reason.contains("no files were modified"))
          .anyMatch(reason -> reason.contains("broker 3") && reason.contains("missing"));
      assertThat(data.resolve("c1/broker-2/topics")).exists();
      assertThat(data.resolve("c1/broker-3")).doesNotExist();
      assertThat(quarantinedDirectories(data.resolve("c1"), 2)).isEmpty();

      AckedEvents.copyTree(otherData.resolve("kept"), data.resolve("c1/broker-3"));
      var clusters = new Clusters(deployment.deployment());
      clusters.startBroker("c1", 3);
      clusters.startBroker("c1", 2);
      deployment.awaitReady();
      events.awaitAll(deployment);
      AckedEvents.awaitInSync(deployment, "c1", 2);
    }
    assertThat(quarantinedDirectories(data.resolve("c1"), 2)).hasSize(1);
  }

  @Test
  void acceptsDirectoriesRebuiltAtRuntimeOnNextStartup() throws IOException {
    createCluster(3, data);
    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      var clusters = new Clusters(deployment.deployment());
      for (int broker = 1; broker <= 2; broker++) {
        clusters.stopBroker("c1", broker, StopMode.CLEAN, Consent.FORCE);
        new SystemDisk().deleteTree(data.resolve("c1/broker-" + broker));
        clusters.startBroker("c1", broker);
        AckedEvents.awaitInSync(deployment, "c1", broker);
      }
    }
    Files.writeString(data.resolve("c1/broker-1/topics/mark"), "still there");

    assertServesAllEvents(data);

    assertThat(data.resolve("c1/broker-1/topics/mark")).hasContent("still there");
    assertThat(quarantinedDirectories(data.resolve("c1"), 1)).isEmpty();
    assertThat(quarantinedDirectories(data.resolve("c1"), 2)).isEmpty();
  }

  @Test
  void quarantinesStaleDirectoryCopy() throws IOException {
    createCluster(3, data);
    AckedEvents.copyTree(data.resolve("c1/broker-2"), otherData.resolve("old"));
    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      events.publish(deployment, 30);
    }
    new SystemDisk().deleteTree(data.resolve("c1/broker-2"));
    AckedEvents.copyTree(otherData.resolve("old"), data.resolve("c1/broker-2"));

    assertServesAllEvents(data);

    assertThat(quarantinedDirectories(data.resolve("c1"), 2))
        .singleElement()
        .satisfies(path -> assertThat(path.toString()).endsWith("-older-copy"));
  }

  @Test
  void rejectsStaleCopyWithoutEnoughIntactPeers() throws IOException {
    createCluster(3, data);
    AckedEvents.copyTree(data.resolve("c1/broker-2"), otherData.resolve("old"));
    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      events.publish(deployment, 30);
    }
    new SystemDisk().deleteTree(data.resolve("c1/broker-2"));
    AckedEvents.copyTree(otherData.resolve("old"), data.resolve("c1/broker-2"));
    Files.move(data.resolve("c1/broker-1"), otherData.resolve("broker-1"));

    try (var deployment = TestDeployment.open(data)) {
      assertThat(new Readiness(deployment.deployment()).reasonsNotReady())
          .anyMatch(reason -> reason.contains("older-copy"));
    }
    Files.move(otherData.resolve("broker-1"), data.resolve("c1/broker-1"));

    assertServesAllEvents(data);
  }

  @Test
  void addingDataDirectoryMovesNoBroker() throws IOException {
    createCluster(3, data);

    assertServesAllEvents(data, otherData);
    assertServesAllEvents(otherData, data);
    assertServesAllEvents(data);

    assertThat(otherData.resolve("c1/broker-2")).doesNotExist();
  }

  @Test
  void singleDataDirectoryCanBeMoved() throws IOException {
    createCluster(3, data.resolve("before"));
    new SystemDisk().deleteTree(data.resolve("before/c1/broker-2"));
    Files.move(data.resolve("before"), data.resolve("after"));

    assertServesAllEvents(data.resolve("after"));
  }

  @Test
  void movedDeploymentStartsOnceMissingBrokersAreRestored() throws IOException {
    createCluster(3, data);
    Path moved = otherData.resolve("moved");
    AckedEvents.copyTree(data, moved);
    for (int broker = 2; broker <= 3; broker++) {
      new SystemDisk().deleteTree(moved.resolve("c1/broker-" + broker));
    }

    for (int start = 1; start <= 2; start++) {
      try (var deployment = TestDeployment.open(moved)) {
        assertThat(new Readiness(deployment.deployment()).reasonsNotReady())
            .as("start %d", start)
            .anyMatch(reason -> reason.contains("is missing or empty"));
      }
    }

    for (int broker = 2; broker <= 3; broker++) {
      AckedEvents.copyTree(
          data.resolve("c1/broker-" + broker), moved.resolve("c1/broker-" + broker));
    }
    assertServesAllEvents(moved);
  }

  @Test
  void startupFailsIfDataDirectoryOfBrokerIsOmitted() throws IOException {
    createCluster(3, data, otherData);

    assertThatThrownBy(() -> TestDeployment.open(data))
        .hasMessageContaining("broker 2")
        .hasMessageContaining("--data-dir");
    assertThat(data.resolve("c1/broker-2")).doesNotExist();

    assertServesAllEvents(data, otherData);
  }

  @Test
  void corruptBrokerFileDoesNotAffectOtherBrokers() throws IOException {
    createCluster(3, data);
    for (String name : List.of("broker.json", "broker.copy")) {
      Path file = data.resolve("c1/broker-2").resolve(name);
      if (Files.exists(file)) {
        flipBit(file, 30);
      }
    }

    assertServesAllEvents(data);
  }

  private static void flipBit(Path file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void restoresMissingOrCorruptClusterFile() throws IOException {
    createCluster(3, data);

    Files.delete(data.resolve("c1/cluster.json"));
    assertServesAllEvents(data);
    flipBit(data.resolve("c1/cluster.json"), 20);
    assertServesAllEvents(data);
    String text = Files.readString(data.resolve("c1/cluster.json"));
    Files.writeString(
        data.resolve("c1/cluster.json"), text.replace("\"number\" : 0", "\"number\" : 1"));
    assertServesAllEvents(data);
    for (String name : List.of("cluster.json", "cluster.copy")) {
      Files.write(data.resolve("c1").resolve(name), new byte[0]);
    }
    assertServesAllEvents(data);

    assertThat(data.resolve("c1/cluster.json"))
        .hasContent(Files.readString(data.resolve("c1/cluster.copy")));
  }

  @Test
  void clusterWithoutIntactIdentityIsOfflineWhileOthersAreServed() throws IOException {
    createCluster(1, data);
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c2", 1);
      new Topics(deployment.deployment()).create(TopicRequest.of(Optional.of("c2"), "u"));
    }
    for (String name : List.of("c2/cluster.json", "c2/cluster.copy", "c2/broker-1/broker.json")) {
      Files.write(data.resolve(name), "{}".getBytes(StandardCharsets.UTF_8));
    }
    Files.deleteIfExists(data.resolve("c2/broker-1/broker.copy"));

    try (var deployment = TestDeployment.open(data)) {
      assertThat(
              new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
                  .offlineClusters())
          .singleElement()
          .satisfies(offline -> assertThat(offline.logDirectory()).isEqualTo("c2"));
      assertThat(new Readiness(deployment.deployment()).reasonsNotReady())
          .anyMatch(reason -> reason.contains("log_directory c2 is damaged"));
      events.awaitAll(deployment);
      assertNoFallbackToHealthyCluster(deployment);
      assertThat(
              errorOf(() -> new Clusters(deployment.deployment()).delete("c2", Consent.DEFAULT))
                  .code())
          .isEqualTo(ErrorCode.CLUSTER_DAMAGED);
    }
    assertThat(data.resolve("c2/broker-1/raft")).exists();
  }

  /**
   * A request without a cluster name may be intended for the damaged cluster, so it must not
   * default to the healthy one.
   */
  private static void assertNoFallbackToHealthyCluster(TestDeployment deployment) {
    var describe = new DescribeTopics(deployment.deployment(), AuthorizationContext.UNLIMITED);
    assertThat(describe.describe(Optional.empty(), "t").cluster()).isEqualTo("c1");
    assertThat(errorOf(() -> describe.describe(Optional.of("c1"), "u")).code())
        .isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
    assertThat(errorOf(() -> describe.describe(Optional.empty(), "u")).code())
        .isEqualTo(ErrorCode.CLUSTER_DAMAGED);
    var topics = new Topics(deployment.deployment());
    assertThat(errorOf(() -> topics.create(TopicRequest.of(Optional.empty(), "u"))).code())
        .isEqualTo(ErrorCode.CLUSTER_REQUIRED);
    topics.create(TopicRequest.of(Optional.of("c1"), "u"));
    assertThat(errorOf(() -> describe.describe(Optional.empty(), "u")).code())
        .isEqualTo(ErrorCode.CLUSTER_DAMAGED);
    topics.delete(Optional.of("c1"), "u");
  }

  @Test
  void recreatesLostDeploymentFileFromClusters() throws IOException {
    createCluster(1, data);

    for (boolean corrupt : List.of(false, true)) {
      for (String name : List.of("deployment.json", "deployment.copy")) {
        if (corrupt) {
          flipBit(data.resolve(name), 10);
        } else {
          Files.deleteIfExists(data.resolve(name));
        }
      }
      assertServesAllEvents(data);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void numberOfDeletedClusterIsNotReusedAfterLossOfDeploymentFile(boolean restoresOlderFile)
      throws IOException {
    createCluster(1, data);
    byte[] olderFile = Files.readAllBytes(data.resolve("deployment.json"));
    int deletedNumber;
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c2", 1);
      deletedNumber = createAndGetNumber(deployment, "deleted");
      new Clusters(deployment.deployment()).delete("deleted", Consent.DEFAULT);
    }
    Files.delete(data.resolve("deployment.json"));
    Files.delete(data.resolve("deployment.copy"));
    if (restoresOlderFile) {
      Files.write(data.resolve("deployment.json"), olderFile);
    }

    try (var deployment = TestDeployment.open(data)) {
      assertThat(createAndGetNumber(deployment, "c3")).isGreaterThan(deletedNumber);
    }
  }

  @Test
  void clusterListIsNotRebuiltFromClustersWithSameNumber() throws IOException {
    createCluster(1, data);
    try (var other = TestDeployment.open(otherData)) {
      other.createCluster("foreign", 1);
    }
    Files.move(otherData.resolve("foreign"), data.resolve("foreign"));
    Files.delete(data.resolve("deployment.json"));
    Files.delete(data.resolve("deployment.copy"));

    assertThatThrownBy(() -> TestDeployment.open(data).close())
        .hasMessageContaining("c1 and foreign have the same producer and consumer ids");

    Files.move(data.resolve("foreign"), otherData.resolve("foreign"));
    assertServesAllEvents(data);
  }

  private static int createAndGetNumber(TestDeployment deployment, String name) {
    deployment.createCluster(name, 1);
    return deployment.deployment().find(name).orElseThrow().identity().number();
  }

  @Test
  void startupFailsInsteadOfCreatingEmptyDeploymentOverExistingData() throws IOException {
    createCluster(1, data);
    Files.delete(data.resolve("deployment.json"));
    Files.deleteIfExists(data.resolve("deployment.copy"));
    for (String name : List.of("c1/cluster.json", "c1/cluster.copy", "c1/broker-1/broker.json")) {
      Files.write(data.resolve(name), new byte[] {'{'});
    }
    Files.deleteIfExists(data.resolve("c1/broker-1/broker.copy"));

    assertThatThrownBy(() -> TestDeployment.open(data))
        .hasMessageContaining("deployment.json is missing")
        .hasMessageContaining("log_directory c1");
  }

  @Test
  void acceptsDirectoryAfterFailedWriteOfBrokerFile() throws IOException {
    createCluster(1, data);
    FaultInjectingDisk disk = new FaultInjectingDisk();
    disk.setFault((operation, path) -> {
      boolean isWrite = operation == Operation.CREATE || operation == Operation.WRITE;
      if (isWrite && path.getFileName().toString().startsWith("broker.")) {
        throw new IOException("injected write failure: " + path);
      }
    });
    try (var deployment = TestDeployment.open(TestDeployment.config(disk, data))) {
      deployment.awaitReady();
      events.publish(deployment, 5);
    }

    assertServesAllEvents(data);
    assertThat(data.resolve("c1").toFile().list())
        .noneMatch(name -> name.contains(".quarantined-"));
  }

  /** The demo and the benchmarks store their data below the server's default data directory. */
  @Test
  void ignoresDeploymentNestedInDataDirectory() throws IOException {
    Path nested = data.resolve("demo-1/data");
    createCluster(1, Files.createDirectories(nested));

    for (int start = 0; start < 2; start++) {
      try (var deployment = TestDeployment.open(data)) {
        assertThat(deployment.deployment().onlineClusters()).hasSize(start);
        assertThat(
                new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
                    .offlineClusters())
            .isEmpty();
        if (start == 0) {
          deployment.createCluster("c2", 1);
        }
      }
    }

    assertServesAllEvents(nested);
  }

  @Test
  void reportsCopyOfClusterAsOfflineAndReservesItsDirectory() throws IOException {
    createCluster(1, data);
    AckedEvents.copyTree(data.resolve("c1"), data.resolve("backup/of-c1"));

    try (var deployment = TestDeployment.open(data)) {
      assertThat(
              new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
                  .offlineClusters())
          .singleElement()
          .satisfies(offline -> assertThat(offline.logDirectory()).isEqualTo("backup/of-c1"));
      deployment.awaitReady();
      events.awaitAll(deployment);
      assertThat(
              errorOf(() ->
                      new Clusters(deployment.deployment())
                          .create(TestDeployment.clusterRequest("backup", 1)))
                  .code())
          .isEqualTo(ErrorCode.LOG_DIRECTORY_IN_USE);
    }
  }

  @Test
  void rejectsFilesOfNewerVersionWithoutModifyingThem() throws IOException {
    createCluster(1, data);
    for (String name : List.of("deployment.json", "deployment.copy")) {
      Path file = data.resolve(name);
      if (Files.exists(file)) {
        Files.write(file, OtherFormatFiles.newerDeployment(Files.readString(file)));
      }
    }
    String cluster = Files.readString(data.resolve("c1/cluster.json"));

    assertThatThrownBy(() -> TestDeployment.open(data)).hasMessageContaining("newer");
    assertThat(data.resolve("c1/cluster.json")).hasContent(cluster);
  }
}
