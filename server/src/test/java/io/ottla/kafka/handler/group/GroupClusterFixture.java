package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.platform.result.Consent;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/** An in-process cluster with Kafka listeners, for tests of consumer and share groups. */
final class GroupClusterFixture implements AutoCloseable {

  private final Deployment deployment;
  private final KafkaServer server;
  private final BrokerPorts ports;
  final Services services;

  GroupClusterFixture(Path directory, int brokers) throws IOException {
    deployment = Deployment.open(TestDeployment.config(directory), Optional::empty);
    services = TestServices.start(deployment);
    server = TestKafkaServers.start(services, /* autoCreateTopics= */ false);
    ports = BrokerPorts.start(deployment, server::listen);
    services
        .clusters()
        .create(
            new Clusters.NewCluster(
                "c1",
                OptionalInt.of(brokers),
                Optional.empty(),
                OptionalInt.empty(),
                OptionalDouble.empty(),
                OptionalInt.of(KafkaPorts.ANY)));
  }

  ServingCluster cluster() {
    return deployment.clusters().getFirst();
  }

  /** Returns the value for {@code bootstrap.servers}. */
  String bootstrapServers() {
    return cluster().endpoints().stream()
        .filter(broker -> broker.port().isPresent())
        .map(GroupClusterFixture::address)
        .collect(Collectors.joining(","));
  }

  private static String address(BrokerEndpoint broker) {
    return broker.host() + ":" + broker.port().orElseThrow();
  }

  void createTopic(String name, int partitions) {
    services
        .topics()
        .create(
            new TopicRequest(Optional.empty(), name, OptionalInt.of(partitions), config -> config));
  }

  /**
   * Appends {@code count} events to a partition. Their values are consecutive integers starting at
   * {@code first}.
   */
  void publish(String topic, int partition, int first, int count) {
    List<Event> events = new ArrayList<>();
    for (int i = first; i < first + count; i++) {
      ByteBuffer value = ByteBuffer.wrap(Integer.toString(i).getBytes(StandardCharsets.UTF_8));
      events.add(new Event(partition, null, value, List.of(), Event.NO_TIMESTAMP));
    }
    services
        .produceEvents(Permissions.ALL)
        .produce(
            new ProduceRequest(
                Optional.empty(), topic, events, HangTimeout.DURATION, Optional.empty()))
        .orThrow();
  }

  /**
   * Crashes and restarts the group's coordinator broker. Does nothing if there is currently no
   * leader.
   */
  void crashCoordinator(String group) {
    Optional<Leadership> leader =
        cluster()
            .dataGroup(GroupCoordinators.dataGroupOf(group, cluster().dataGroups().size()))
            .replication()
            .leadership();
    if (leader.isPresent()) {
      int broker = leader.get().brokerId();
      services.clusters().stopBroker("c1", broker, StopMode.CRASH, Consent.FORCE);
      services.clusters().startBroker("c1", broker);
    }
  }

  @Override
  public void close() throws IOException {
    deployment.endLongPolls();
    ports.close();
    server.close();
    services.close();
    deployment.close();
  }
}
