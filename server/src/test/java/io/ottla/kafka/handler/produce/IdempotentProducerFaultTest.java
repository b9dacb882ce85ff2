package io.ottla.kafka.handler.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.DeploymentConfig;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.KafkaAddress;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.driver.DisconnectingProxy;
import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.TopicRequest;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.testkit.Loopback;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the idempotent Kafka Java producer writes each value exactly once and in order, while
 * connections drop in the middle of requests and responses, and leaders crash.
 */
@Tag("soak")
class IdempotentProducerFaultTest {
  /** The advertised host, on which only the proxies listen. */
  private static final String PROXY_HOST = "127.0.0.2";

  private static final int BROKERS = 3;
  private static final int CRASHES = 6;
  private static final int MAX_IN_FLIGHT = 300;

  @TempDir private Path directory;
  private final long seed = Seeds.current();
  private final Random random = new Random(seed);
  private final List<AutoCloseable> resources = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  @Test
  void writesEachValueExactlyOnceAndInOrder() throws Exception {
    assumeTrue(Loopback.canBind(PROXY_HOST), "the proxies need the loopback address " + PROXY_HOST);
    Deployment deployment = closeAfterTest(Deployment.open(config(), Optional::empty));
    Services services = closeAfterTest(TestServices.start(deployment));
    ServingCluster cluster = startCluster(deployment, services);
    Topic topic = cluster.view().topic("survives").orElseThrow();
    List<List<Future<RecordMetadata>>> futures = new ArrayList<>();
    for (int partition = 0; partition < BROKERS; partition++) {
      futures.add(new ArrayList<>());
    }
    Thread crashThread = Thread.ofVirtual().start(() -> crashLeaders(services, cluster, topic));

    Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
    try (KafkaProducer<String, String> producer = producer(cluster)) {
      for (int i = 0; crashThread.isAlive(); i++) {
        permits.acquire();
        List<Future<RecordMetadata>> partitionFutures = futures.get(i % BROKERS);
        partitionFutures.add(
            producer.send(
                new ProducerRecord<>("survives", i % BROKERS, null, "" + partitionFutures.size()),
                (_, _) -> permits.release()));
      }
    }

    for (int partition = 0; partition < BROKERS; partition++) {
      List<Future<RecordMetadata>> sent = futures.get(partition);
      assertThat(readValues(cluster, topic, partition))
          .as("seed %d", seed)
          .isEqualTo(IntStream.range(0, sent.size()).mapToObj(String::valueOf).toList());
      for (int i = 0; i < sent.size(); i++) {
        assertThat(sent.get(i).get().offset()).as("seed %d", seed).isIn((long) i, -1L);
      }
    }
  }

  private <T extends AutoCloseable> T closeAfterTest(T closeable) {
    resources.add(closeable);
    return closeable;
  }

  private DeploymentConfig config() {
    return TestDeployment.config(
        List.of(directory),
        new ServerAddress(
            "127.0.0.1",
            8080,
            new KafkaAddress(
                "127.0.0.1",
                List.of(new AdvertisedAddress(PROXY_HOST, OptionalInt.empty())),
                OptionalInt.empty(),
                List.of())),
        new SystemDisk(),
        InstantSource.system(),
        TestDeployment.settings(),
        TestDeployment.NO_RESERVE);
  }

  /**
   * Creates the cluster and topic, and starts the Kafka listeners with a proxy in front of each.
   */
  private ServingCluster startCluster(Deployment deployment, Services services) throws IOException {
    KafkaServer server =
        closeAfterTest(TestKafkaServers.start(services, /* autoCreateTopics= */ false));
    closeAfterTest(BrokerPorts.start(deployment, server::listen));
    services
        .clusters()
        .create(
            new Clusters.NewCluster(
                "c1",
                OptionalInt.of(BROKERS),
                Optional.empty(),
                OptionalInt.empty(),
                OptionalDouble.empty(),
                OptionalInt.of(0)));
    services
        .topics()
        .create(
            new TopicRequest(
                Optional.empty(), "survives", OptionalInt.of(BROKERS), config -> config));
    ServingCluster cluster = deployment.cluster(Optional.of("c1"));
    for (BrokerEndpoint endpoint : awaitEndpoints(cluster)) {
      int port = endpoint.port().getAsInt();
      closeAfterTest(
          DisconnectingProxy.open(
              new InetSocketAddress(PROXY_HOST, port), port, new RandomDisconnects(seed)));
    }
    return cluster;
  }

  private static List<BrokerEndpoint> awaitEndpoints(ServingCluster cluster) {
    return Awaitility.await()
        .until(
            cluster::endpoints,
            endpoints -> endpoints.stream().allMatch(endpoint -> endpoint.port().isPresent()));
  }

  /** Drops each connection after a random number of bytes, usually enough for several requests. */
  private record RandomDisconnects(Random random) implements DisconnectingProxy.DisconnectPolicy {
    RandomDisconnects(long seed) {
      this(new Random(seed));
    }

    @Override
    public long requestBytes() {
      return 2_000L + random.nextInt(200_000);
    }

    @Override
    public long responseBytes() {
      return 1_000L + random.nextInt(20_000);
    }

    @Override
    public boolean shouldReset() {
      return random.nextBoolean();
    }
  }

  private void crashLeaders(Services services, ServingCluster cluster, Topic topic) {
    for (int i = 0; i < CRASHES; i++) {
      DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(random.nextInt(BROKERS)));
      int leader =
          Awaitility.await()
              .until(() -> group.replication().leadership(), Optional::isPresent)
              .orElseThrow()
              .brokerId();
      services.clusters().stopBroker("c1", leader, StopMode.CRASH, Consent.FORCE);
      Awaitility.await().until(() -> group.replication().leadership().isPresent());
      services.clusters().startBroker("c1", leader);
    }
  }

  private static KafkaProducer<String, String> producer(ServingCluster cluster) {
    List<String> servers =
        awaitEndpoints(cluster).stream()
            .map(endpoint -> endpoint.host() + ":" + endpoint.port().getAsInt())
            .toList();
    return new KafkaProducer<>(
        Map.of(
            "bootstrap.servers", String.join(",", servers),
            "enable.idempotence", true,
            "batch.size", 200,
            "request.timeout.ms", 5_000,
            "delivery.timeout.ms", 280_000,
            "retry.backoff.ms", 10,
            "reconnect.backoff.ms", 10,
            "reconnect.backoff.max.ms", 100),
        new StringSerializer(),
        new StringSerializer());
  }

  private static List<String> readValues(ServingCluster cluster, Topic topic, int partition)
      throws IOException {
    DataGroup group = cluster.dataGroup(topic.groupOfPartition().get(partition));
    List<String> values = new ArrayList<>();
    while (true) {
      PartitionRead.Batches read =
          (PartitionRead.Batches)
              Awaitility.await()
                  .until(group::leaderReader, Optional::isPresent)
                  .orElseThrow()
                  .read(topic.id(), partition, values.size(), 1 << 20);
      if (!read.bytes().hasRemaining()) {
        return values;
      }
      for (RecordBatch batch : RecordBatches.iterate(read.bytes())) {
        for (StoredRecord record : TestRecords.of(batch)) {
          values.add(StandardCharsets.UTF_8.decode(record.value().duplicate()).toString());
        }
      }
    }
  }
}
