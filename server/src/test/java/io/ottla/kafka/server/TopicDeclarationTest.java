package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.KafkaAddress;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.driver.FreePorts;
import io.ottla.kafka.server.TerraformTopic.Plan;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what programs that declare topics see of three brokers, through one port or three. */
@ParameterizedClass(name = "single port: {0}")
@ValueSource(booleans = {false, true})
@Execution(ExecutionMode.SAME_THREAD)
@Tag("merge")
class TopicDeclarationTest {
  @TempDir private static Path directory;
  private static Deployment deployment;
  private static Services services;
  private static KafkaServer server;
  private static BrokerPorts ports;
  private static Map<String, Object> clientConfig;
  private static Admin admin;

  @Parameter boolean usesSinglePort;

  @BeforeParameterizedClassInvocation
  static void start(boolean singlePort) throws IOException {
    int port = FreePorts.find(3).getFirst();
    String address = "127.0.0.1:" + port;
    var advertised = AdvertisedAddress.parse(singlePort ? address : "127.0.0.1");
    var kafka = new KafkaAddress("127.0.0.1", List.of(advertised), OptionalInt.of(port), List.of());
    deployment =
        Deployment.open(
            TestDeployment.config(
                List.of(Files.createTempDirectory(directory, "data")),
                new ServerAddress("127.0.0.1", 8080, kafka),
                new SystemDisk(),
                InstantSource.system(),
                TestDeployment.settings(ReplicationSettings.production()),
                TestDeployment.NO_RESERVE),
            Optional::empty);
    services = TestServices.start(deployment);
    server = TestKafkaServers.start(services, /* autoCreateTopics= */ false);
    ports = BrokerPorts.start(deployment, server::listen);
    var cluster =
        new Clusters.NewCluster(
            "c1",
            OptionalInt.of(3),
            Optional.empty(),
            OptionalInt.empty(),
            OptionalDouble.of(-1),
            OptionalInt.empty());
    services.clusters().create(cluster);
    clientConfig = KafkaClients.config(address);
    admin = Admin.create(clientConfig);
  }

  @AfterParameterizedClassInvocation
  static void stop() throws IOException {
    admin.close();
    deployment.endLongPolls();
    ports.close();
    server.close();
    services.close();
    deployment.close();
  }

  private static TerraformTopic create(String name, int factor, Map<String, String> config)
      throws Exception {
    var topic = new TerraformTopic(name, 3, factor, config);
    topic.create(admin);
    return topic;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void unchangedDeclarationShowsNoDrift(int factor) throws Exception {
    var config =
        Map.of("cleanup.policy", "delete", "retention.ms", "604800000", "min.insync.replicas", "2");

    assertThat(create("same" + factor, factor, config).plan(admin)).isEqualTo(Plan.NO_CHANGE);
  }

  @Test
  void replicationFactorChangesInPlace() throws Exception {
    create("changed", 3, Map.of());

    // The provider adds only listed brokers, so it cannot raise the factor through a single port.
    for (int factor : usesSinglePort ? List.of(2, 1) : List.of(1, 3, 2)) {
      var changed = new TerraformTopic("changed", 3, factor, Map.of());
      assertThat(changed.plan(admin)).isEqualTo(Plan.UPDATE);
      changed.applyReplicationFactor(admin);
      assertThat(changed.plan(admin)).isEqualTo(Plan.NO_CHANGE);
    }
  }

  @Test
  void otherReassignmentsFailWithAReason() throws Exception {
    TerraformTopic topic = create("moved", 3, Map.of());

    for (List<Integer> replicas : List.of(List.of(1), List.of(1, 2, 9), List.of(1, 1, 1))) {
      var move =
          Map.of(
              new TopicPartition("moved", 0), Optional.of(new NewPartitionReassignment(replicas)));
      assertThatThrownBy(() -> admin.alterPartitionReassignments(move).all().get())
          .hasMessageContaining("places replicas automatically");
    }
    assertThat(topic.plan(admin)).isEqualTo(Plan.NO_CHANGE);
  }

  @Test
  void isrFollowsTheBrokersAndMeetsItsMinimumWhileWritable() throws Exception {
    Map<Integer, TerraformTopic> topics = new HashMap<>();
    for (int factor = 1; factor <= 3; factor++) {
      topics.put(factor, create("isr" + factor, factor, Map.of()));
    }
    topics.forEach((factor, topic) -> awaitIsr(topic, factor));

    services.clusters().stopBroker("c1", 2, StopMode.CRASH, Consent.FORCE);
    try {
      topics.forEach((factor, topic) -> awaitIsr(topic, Math.min(factor, 2)));
    } finally {
      services.clusters().startBroker("c1", 2);
    }
    topics.forEach((factor, topic) -> awaitIsr(topic, factor));
  }

  private static void awaitIsr(TerraformTopic topic, int size) {
    await()
        .untilAsserted(() -> {
          assertThat(topic.plan(admin)).isEqualTo(Plan.NO_CHANGE);
          assertThat(Integer.parseInt(setting(topic, "min.insync.replicas").value()))
              .isBetween(1, size);
          for (TopicPartitionInfo partition : topic.describe(admin)) {
            assertThat(partition.isr())
                .hasSize(size)
                .doesNotHaveDuplicates()
                .contains(partition.leader());
          }
        });
  }

  private static ConfigEntry setting(TerraformTopic topic, String name) throws Exception {
    return topic.describeConfigs(admin).stream()
        .filter(entry -> entry.name().equals(name))
        .findAny()
        .orElseThrow();
  }

  @Test
  void mirrorMakerWouldCopyTheClusterRetentionButNoValueThatKafkaRejects() throws Exception {
    TerraformTopic topic = create("mirrored", 3, Map.of("segment.bytes", "4096"));

    assertThat(setting(topic, "retention.ms").source())
        .isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG);
    assertThat(setting(topic, "segment.bytes").isReadOnly()).isTrue();
  }

  @Test
  void timestampOutsideTheLimitIsRejected() throws Exception {
    create("timed", 3, Map.of("message.timestamp.after.max.ms", "1000"));
    long nextYearMs = System.currentTimeMillis() + Duration.ofDays(365).toMillis();

    try (var producer =
        new KafkaProducer<>(clientConfig, new StringSerializer(), new StringSerializer())) {
      assertThatThrownBy(
              () -> producer.send(new ProducerRecord<>("timed", 0, nextYearMs, "k", "v")).get())
          .hasCauseInstanceOf(InvalidTimestampException.class);
      assertThat(producer.send(new ProducerRecord<>("timed", 0, 5L, "k", "v")).get().offset())
          .isZero();
    }
  }

  @Test
  void existingTopicIsReportedEvenIfItsDeclarationWouldBeRejected() throws Exception {
    create("existing", 3, Map.of());

    assertThatThrownBy(() -> create("existing", 4, Map.of()))
        .hasCauseInstanceOf(TopicExistsException.class);
    assertThatThrownBy(() -> create("existing", 3, Map.of("min.insync.replicas", "3")))
        .hasCauseInstanceOf(TopicExistsException.class);
  }
}
