package io.ottla.kafka.server;

import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.service.Services;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Topics;
import io.ottla.storage.record.Compression;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** A cluster of one broker with the topic {@code orders}, and all APIs of this server over it. */
final class ServedCluster implements AutoCloseable {
  static final String TOPIC = "orders";

  private final Deployment deployment;
  private final Services useCases;

  ServedCluster(Path directory) throws IOException {
    deployment =
        Deployment.open(
            new Deployment.Config(
                List.of(directory),
                "127.0.0.1",
                8080,
                new SystemDisk(),
                InstantSource.system(),
                new BrokerSettings(
                    ReplicationSettings.forTests(),
                    100,
                    50,
                    Duration.ofMillis(50),
                    Duration.ofMillis(50))));
    useCases = Services.of(deployment, InstantSource.system());
    value(
        useCases
            .clusters()
            .create(
                new Clusters.NewCluster(
                    "c1",
                    OptionalInt.of(1),
                    Optional.empty(),
                    OptionalInt.empty(),
                    OptionalDouble.empty(),
                    OptionalInt.empty())));
    value(
        useCases
            .topics()
            .create(
                new Topics.TopicRequest(
                    Optional.empty(),
                    TOPIC,
                    OptionalInt.of(3),
                    OptionalDouble.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    Optional.of(Compression.NONE),
                    Optional.empty(),
                    OptionalInt.empty(),
                    Optional.empty())));
  }

  ListenerBroker seat() {
    return new ListenerBroker(value(deployment.cluster(Optional.of("c1"))), 1);
  }

  Services useCases() {
    return useCases;
  }

  private static <T> T value(ServiceResult<T> answer) {
    return switch (answer) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T> refused -> throw new AssertionError("refused: " + refused);
    };
  }

  @Override
  public void close() throws IOException {
    deployment.endLongPolls();
    useCases.close();
    deployment.close();
  }
}
