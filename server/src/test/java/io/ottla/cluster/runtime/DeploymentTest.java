package io.ottla.cluster.runtime;

import static io.ottla.cluster.runtime.TestDeployment.error;
import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.server.TestHeaps;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.DescribeTopics;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.Topics;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
class DeploymentTest {
  @TempDir Path data;

  @Test
  void clusterIsUsableAsSoonAsCreateReturns() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      ClusterDescription cluster = deployment.createCluster("c1", 3);

      TopicDescription topic = deployment.createTopic("liked", 3);

      assertThat(cluster.brokers())
          .extracting(ClusterDescription.BrokerDescription::id)
          .containsExactly(1, 2, 3);
      assertThat(cluster.brokers()).allMatch(broker -> broker.state() == BrokerState.RUNNING);
      assertThat(cluster.replicationFactor()).isEqualTo(3);
      assertThat(cluster.toleratedFailures()).isEqualTo(1);
      assertThat(topic.partitions()).hasSize(3);
      assertThat(topic.partitions()).allMatch(partition -> partition.leader().isPresent());
      assertThat(topic.partitions()).allMatch(partition -> partition.replicas().size() == 3);
    }
  }

  @Test
  void distributesPreferredLeadersAcrossBrokers() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);

      TopicDescription topic = deployment.createTopic("liked", 3);

      Set<Integer> preferredLeaders = new HashSet<>();
      topic
          .partitions()
          .forEach(partition -> preferredLeaders.add(partition.replicas().getFirst()));
      assertThat(preferredLeaders).containsExactlyInAnyOrder(1, 2, 3);
    }
  }

  @Test
  void clusterAndTopicSurviveRestart() throws IOException {
    TopicDescription before;
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      before = deployment.createTopic("liked", 4);
    }

    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      TopicDescription after =
          new DescribeTopics(deployment.deployment(), AuthorizationContext.UNLIMITED)
              .describe(Optional.empty(), "liked");

      assertThat(after.topicId()).isEqualTo(before.topicId());
      assertThat(after.partitions()).hasSize(4);
    }
  }

  @Test
  void neverReusesClusterNumber() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      new Clusters(deployment.deployment()).delete("c1", Consent.DEFAULT);
      assertThat(data.resolve("c1")).doesNotExist();
    }

    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);

      assertThat(deployment.deployment().onlineClusters())
          .extracting(c -> c.identity().number())
          .containsExactly(1);
    }
  }

  @Test
  void rejectsDuplicateClusterNameOrOverlappingDirectory() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      var clusters = new Clusters(deployment.deployment());

      assertThat(errorOf(() -> clusters.create(TestDeployment.clusterRequest("c1", 1))).code())
          .isEqualTo(ErrorCode.CLUSTER_EXISTS);
      for (String directory : List.of("c1", "c1/inner")) {
        var request =
            new Clusters.NewCluster(
                "c2",
                OptionalInt.of(1),
                Optional.of(directory),
                OptionalInt.empty(),
                OptionalDouble.empty(),
                OptionalInt.empty());
        assertThat(errorOf(() -> clusters.create(request)).code())
            .isEqualTo(ErrorCode.LOG_DIRECTORY_IN_USE);
      }

      assertThat(deployment.deployment().onlineClusters()).hasSize(1);
      assertThat(data.resolve("c1/inner")).doesNotExist();
    }
  }

  @Test
  void rejectsLogDirectoryWithUnrelatedFiles() throws IOException {
    Files.createDirectories(data.resolve("photos"));
    Files.writeString(data.resolve("photos/cat.txt"), "cat");
    try (var deployment = TestDeployment.open(data)) {
      ServiceError error =
          errorOf(() ->
              new Clusters(deployment.deployment())
                  .create(TestDeployment.clusterRequest("photos", 1)));

      assertThat(error.code()).isEqualTo(ErrorCode.LOG_DIRECTORY_IN_USE);
      assertThat(data.resolve("photos/cat.txt")).hasContent("cat");
    }
  }

  @Test
  void rejectsClusterNamedLikeReservedFile() throws IOException {
    try (var deployment = TestDeployment.open(TestDeployment.config(data))) {
      var clusters = new Clusters(deployment.deployment());
      for (String name : List.of("deployment.json.tmp", "Deployment.copy", "deployment.lock")) {
        ServiceError error = errorOf(() -> clusters.create(TestDeployment.clusterRequest(name, 1)));

        assertThat(error.code()).as(name).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(error.attributes()).contains(new ErrorDetail.Field("log_directory"));
      }

      clusters.create(TestDeployment.clusterRequest("deployment.test", 1));
    }
  }

  @Test
  void rejectsClusterOverMemoryLimit() throws IOException {
    var defaults = TestDeployment.config(data);
    var settings =
        new BrokerSettings(
            defaults.settings().replication(),
            12,
            50,
            Duration.ofMillis(50),
            Duration.ofMillis(50));
    try (var deployment =
        Deployment.open(
            TestDeployment.config(
                defaults.dataDirectories(),
                "127.0.0.1",
                8080,
                defaults.disk(),
                defaults.clock(),
                settings),
            Optional::empty)) {
      var clusters = new Clusters(deployment);
      clusters.create(TestDeployment.clusterRequest("c1", 1));

      ServiceError error = errorOf(() -> clusters.create(TestDeployment.clusterRequest("c2", 3)));

      assertThat(error.code()).isEqualTo(ErrorCode.TOO_MANY_CLUSTERS);
      assertThat(data.resolve("c2")).doesNotExist();
    }
  }

  @Test
  void refusesToStartWithMoreBrokersThanItHasMemoryFor() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 3);
      deployment.createCluster("c2", 1);
    }

    assertThatThrownBy(() -> openWithMemory(400).close())
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("memory for 3 brokers", "need it for 4", "--memory 704MiB");

    try (var deployment = openWithMemory(704)) {
      assertThat(deployment.onlineClusters()).hasSize(2);
    }
  }

  private Deployment openWithMemory(int memoryMib) throws IOException {
    var settings =
        TestDeployment.settings().withMemory(MemoryBudget.ofHeap(TestHeaps.heapBytes(memoryMib)));
    return Deployment.open(
        TestDeployment.config(new SystemDisk(), InstantSource.system(), settings, data),
        Optional::empty);
  }

  @Test
  void rejectsSecondDeploymentOnSameDirectory() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);

      assertThatThrownBy(() -> TestDeployment.open(data)).hasMessageContaining("in use");
      deployment.createTopic("still-works", 1);
    }
  }

  @Test
  void recreatedTopicGetsNewId() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      TopicDescription first = deployment.createTopic("liked", 2);

      new Topics(deployment.deployment()).delete(Optional.empty(), "liked");
      TopicDescription second = deployment.createTopic("liked", 3);

      assertThat(second.topicId()).isNotEqualTo(first.topicId());
      assertThat(second.partitions()).hasSize(3);
    }
  }

  @Test
  void rejectsInvalidTopicsWithoutCreatingThem() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("liked", 1);
      var topics = new Topics(deployment.deployment());

      assertThat(errorOf(() -> topics.create(TestDeployment.topicRequest("liked", 1))).code())
          .isEqualTo(ErrorCode.TOPIC_EXISTS);
      assertThat(
              errorOf(() -> topics.create(TestDeployment.topicRequest("__transaction_state", 1)))
                  .code())
          .isEqualTo(ErrorCode.INTERNAL_TOPIC);
      for (String name : List.of(".", "..", "a/b", "", "ä", "x".repeat(250))) {
        assertThat(errorOf(() -> topics.create(TestDeployment.topicRequest(name, 1))).attributes())
            .contains(new ErrorDetail.Field("name"));
      }
      for (int partitions : List.of(0, -1, 1_001)) {
        assertThat(
                errorOf(() -> topics.create(TestDeployment.topicRequest("t", partitions)))
                    .attributes())
            .contains(new ErrorDetail.Field("partitions"));
      }

      assertThat(
              new DescribeTopics(deployment.deployment(), AuthorizationContext.UNLIMITED)
                  .describeAll(Optional.empty()))
          .extracting(TopicDescription::name)
          .containsExactly("__consumer_offsets", "liked");
    }
  }

  @Test
  void internalTopicWithoutClusterNameIsThatOfTheDefaultCluster() throws IOException {
    try (var deployment = TestDeployment.open(data)) {
      deployment.createCluster("c1", 1);
      deployment.createTopic("liked", 1);
      deployment.createCluster("c2", 1);
      var describe = new DescribeTopics(deployment.deployment(), AuthorizationContext.UNLIMITED);

      assertThat(describe.describe(Optional.empty(), "liked").cluster()).isEqualTo("c1");
      assertThat(describe.describe(Optional.empty(), "__consumer_offsets").cluster())
          .isEqualTo("c1");
    }
  }

  @Test
  void creationThatAStopInterruptsIsCompletedAfterTheRestart() throws IOException {
    Deployment first = Deployment.open(TestDeployment.config(data), Optional::empty);
    ClusterIdentity identity =
        first.creator().preview(Optional.empty()).orElseThrow().identity().orElseThrow();
    first.underProvisioningLock(() ->
        first
            .creator()
            .register(identity, List.of(1, 1, 1), OptionalInt.empty(), Optional.empty()));
    assertThat(new Readiness(first).reasonsNotReady())
        .as("a creation does not make the server unready")
        .isEmpty();
    first.close();

    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();

      assertThat(deployment.deployment().onlineClusters())
          .extracting(Cluster::id)
          .containsExactly(identity.clusterId());
      assertThat(deployment.createTopic("t", 3).cluster()).isEqualTo("main");
    }
  }
}
