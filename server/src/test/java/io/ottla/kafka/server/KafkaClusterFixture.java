package io.ottla.kafka.server;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.content.filter.Filter;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.NameReservations;
import io.ottla.service.Services;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.webhook.EndpointPolicy;
import io.ottla.service.webhook.WebhookClient;
import io.ottla.storage.record.Compression;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;

/**
 * An in-process, single-broker cluster with the topic {@code orders} and the services that the
 * Kafka API handlers need.
 */
final class KafkaClusterFixture implements AutoCloseable {
  static final String TOPIC = "orders";

  private final Deployment deployment;
  private final Services services;

  KafkaClusterFixture(Path directory) throws IOException {
    this(directory, NameReservations.NONE);
  }

  KafkaClusterFixture(Path directory, NameReservations reservations) throws IOException {
    deployment = Deployment.open(TestDeployment.config(reservations, directory), Optional::empty);
    services =
        Services.of(
            deployment,
            InstantSource.system(),
            new WebhookClient(
                new EndpointPolicy(true, List.of(), List.of("127.0.0.1:1", "127.0.0.1:9")),
                InstantSource.system()),
            Map.of(
                "mine",
                ServiceResult.of(() -> Filter.compileForGrant("key == auth.sub"))
                    .toOptional()
                    .orElseThrow()));
    services
        .clusters()
        .create(
            new Clusters.NewCluster(
                "c1",
                OptionalInt.of(1),
                Optional.empty(),
                OptionalInt.empty(),
                OptionalDouble.empty(),
                OptionalInt.empty()));
    services
        .topics()
        .create(
            new TopicRequest(
                Optional.empty(),
                TOPIC,
                OptionalInt.of(3),
                config -> config.withCompression(Compression.NONE)));
  }

  ListenerBroker listenerBroker() {
    return new ListenerBroker(deployment.cluster(Optional.of("c1")), 1);
  }

  /** Makes the broker advertise the port. */
  void registerKafkaPort(int port) {
    deployment.onlineClusters().getFirst().locator().ports().onBound(1, port);
  }

  Services services() {
    return services;
  }

  @Override
  public void close() throws IOException {
    deployment.endLongPolls();
    services.close();
    deployment.close();
  }
}
