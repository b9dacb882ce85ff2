package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.cluster.listener.AdvertisedAddress;
import io.ottla.cluster.listener.KafkaAddress;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The ports of clusters, with real sockets. */
class BrokerPortsTest {
  private static final InetAddress HERE = InetAddress.getLoopbackAddress();

  @TempDir private Path directory;
  private ServerSocket usual;
  private Deployment deployment;
  private Services useCases;
  private KafkaServer server;
  private BrokerPorts ports;
  private List<AdvertisedAddress> advertised = List.of(AdvertisedAddress.parse("kafka.test"));

  @BeforeEach
  void start() throws IOException {
    usual = new ServerSocket();
    usual.setReuseAddress(true);
    usual.bind(new InetSocketAddress(HERE, 0));
    open();
  }

  private void open() throws IOException {
    openWithoutPorts();
    ports = BrokerPorts.start(deployment, server::listen);
  }

  private void openWithoutPorts() throws IOException {
    deployment =
        Deployment.open(
            new Deployment.Config(
                List.of(directory),
                new ServerAddress(
                    "127.0.0.1",
                    8080,
                    new KafkaAddress(
                        "127.0.0.1", advertised, OptionalInt.of(usual.getLocalPort()))),
                new SystemDisk(),
                InstantSource.system(),
                new BrokerSettings(
                    ReplicationSettings.production(),
                    100,
                    50,
                    Duration.ofMillis(50),
                    Duration.ofMillis(50)),
                DiskReserve.automatic()));
    useCases = Services.of(deployment, InstantSource.system());
    server = KafkaServer.start(new KafkaServer.Config("127.0.0.1", "http://127.0.0.1:1"), useCases);
  }

  private void close() throws IOException {
    deployment.endLongPolls();
    ports.close();
    server.close();
    useCases.close();
    deployment.close();
  }

  @AfterEach
  void stop() throws IOException {
    close();
    usual.close();
  }

  private ServiceResult<ClusterDescription> create(
      String name, int brokers, OptionalInt kafkaPort) {
    return useCases
        .clusters()
        .create(
            new Clusters.NewCluster(
                name,
                OptionalInt.of(brokers),
                Optional.empty(),
                OptionalInt.empty(),
                OptionalDouble.empty(),
                kafkaPort));
  }

  private ClusterDescription described(String name) {
    return value(useCases.describeClusters(Permissions.ALL).describe(name));
  }

  private static <T> T value(ServiceResult<T> answer) {
    return switch (answer) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T> refused -> throw new AssertionError("refused: " + refused);
    };
  }

  private static List<Integer> open(ClusterDescription cluster) {
    return cluster.brokers().stream()
        .map(BrokerDescription::kafkaPort)
        .filter(OptionalInt::isPresent)
        .map(OptionalInt::getAsInt)
        .toList();
  }

  private static boolean answers(int port) {
    try (Socket socket = new Socket(HERE, port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void aCrashedBrokersPortIsClosedAndComesBack() {
    ClusterDescription cluster = value(create("c1", 3, OptionalInt.of(KafkaPorts.ANY)));
    List<Integer> before = open(cluster);

    assertThat(before).hasSize(3).allMatch(BrokerPortsTest::answers);
    assertThat(cluster.kafkaBootstrap()).contains("kafka.test:" + before.getFirst());

    value(useCases.clusters().stopBroker("c1", 2, StopMode.CRASH));
    await().until(() -> !answers(before.get(1)));
    assertThat(open(described("c1"))).containsExactly(before.get(0), before.get(2));

    value(useCases.clusters().startBroker("c1", 2));
    await().until(() -> open(described("c1")).equals(before));
    assertThat(answers(before.get(1))).isTrue();
  }

  @Test
  void aTakenUsualPortIsTriedAgainUntilItIsFree() throws IOException {
    ClusterDescription first = value(create("c1", 1, OptionalInt.empty()));

    assertThat(first.kafkaBootstrap()).contains("port " + usual.getLocalPort() + " is in use");
    assertThat(open(first)).isEmpty();
    await().until(() -> useCases.readiness().reasonsNotReady().isEmpty()); // HTTP is served

    usual.close();
    await().until(() -> !open(described("c1")).isEmpty());
    assertThat(described("c1").kafkaBootstrap()).contains("kafka.test:" + usual.getLocalPort());
  }

  @Test
  void aChoiceSurvivesARestartAndASecondCluster() throws IOException {
    usual.close();
    value(create("c1", 1, OptionalInt.empty()));
    assertThat(value(create("c2", 1, OptionalInt.empty())).kafkaBootstrap()).isEmpty();

    close();
    open();

    assertThat(open(described("c1"))).containsExactly(usual.getLocalPort());
    assertThat(described("c2").kafkaBootstrap()).isEmpty();
  }

  @Test
  void aServerIsNotReadyBeforeItsPortsAreOpen() throws IOException {
    value(create("c1", 1, OptionalInt.of(KafkaPorts.ANY)));
    close();
    openWithoutPorts();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> deployment.onlineClusters().getFirst().reasonsNotReady().isEmpty());

    String reason = "cluster c1: the ports for Kafka's clients are not open yet";
    assertThat(useCases.readiness().reasonsNotReady()).contains(reason);
    assertThat(useCases.readiness().reasonsNodeNotReady()).contains(reason);

    ports = BrokerPorts.start(deployment, server::listen);
    assertThat(useCases.readiness().reasonsNotReady()).doesNotContain(reason);
    assertThat(useCases.readiness().reasonsNodeNotReady()).doesNotContain(reason);
  }

  /** Starts the server again with these addresses, and with its usual port free. */
  private void advertise(String... addresses) throws IOException {
    close();
    usual.close();
    advertised = Stream.of(addresses).map(AdvertisedAddress::parse).toList();
    open();
  }

  @Test
  void eachBrokerOfTheUsualClusterHasItsAdvertisedAddress() throws IOException {
    usual.close();
    usual = new ServerSocket(FreePorts.find(3).getFirst(), 1, HERE);
    advertise("a.test:1001", "b.test:2002", "c.test:3003");

    value(create("c1", 3, OptionalInt.empty()));
    ClusterDescription other = value(create("c2", 1, OptionalInt.of(KafkaPorts.ANY)));

    assertThat(value(deployment.cluster(Optional.of("c1"))).endpoints())
        .extracting(BrokerEndpoint::address)
        .containsExactly("a.test:1001", "b.test:2002", "c.test:3003");
    assertThat(answers(usual.getLocalPort() + 2)).isTrue();
    assertThat(open(other)).singleElement().matches(BrokerPortsTest::answers);
    assertThat(other.kafkaBootstrap()).contains("a.test:" + open(other).getFirst());
  }

  @Test
  void oneAdvertisedPortServesAllBrokersAlsoWhenTheFirstOneCrashes() throws Exception {
    String address = "localhost:" + usual.getLocalPort();
    advertise(address);
    assertThat(value(create("c1", 3, OptionalInt.empty())).kafkaBootstrap()).contains(address);
    Map<String, Object> settings =
        Map.of("bootstrap.servers", address, "group.id", "g", "auto.offset.reset", "earliest");
    List<String> sent = new ArrayList<>();
    List<String> read = new ArrayList<>();

    try (Admin admin = Admin.create(settings);
        var producer =
            new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      admin.createTopics(List.of(new NewTopic("t", 3, (short) 3))).all().get();
      consumer.subscribe(List.of("t"));
      for (String phase : List.of("before", "after")) {
        for (int partition = 0; partition < 3; partition++) {
          sent.add(phase + partition);
          producer.send(new ProducerRecord<>("t", partition, "", sent.getLast())).get();
        }
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () -> {
                  consumer.poll(Duration.ofMillis(100)).forEach(each -> read.add(each.value()));
                  return read.size() >= sent.size();
                });
        consumer.commitSync();
        assertThat(admin.describeCluster().nodes().get())
            .extracting(node -> node.id() + " " + node.host() + ":" + node.port())
            .containsExactly("1 " + address);
        value(useCases.clusters().stopBroker("c1", 1, StopMode.CRASH));
      }
    }

    assertThat(read).containsExactlyInAnyOrderElementsOf(sent);
  }

  @Test
  void portsCanBeMovedAndClosed() {
    List<Integer> before = open(value(create("c1", 1, OptionalInt.of(KafkaPorts.ANY))));

    var refused = useCases.clusters().alter("c1", OptionalInt.of(usual.getLocalPort()));
    assertThat(refused)
        .isInstanceOfSatisfying(
            ServiceResult.Rejected.class,
            refusal -> assertThat(refusal.error().code()).isEqualTo(ErrorCode.PORT_IN_USE));
    assertThat(open(described("c1"))).isEqualTo(before);

    ClusterDescription closed =
        value(useCases.clusters().alter("c1", OptionalInt.of(KafkaPorts.NONE)));
    assertThat(closed.kafkaBootstrap()).isEmpty();
    await().until(() -> !answers(before.getFirst()));

    int port = before.getFirst();
    assertThat(open(value(useCases.clusters().alter("c1", OptionalInt.of(port)))))
        .containsExactly(port);
    assertThat(answers(port)).isTrue();
  }

  @Test
  void aDeletedClustersPortsAreClosed() {
    List<Integer> before = open(value(create("c1", 1, OptionalInt.of(KafkaPorts.ANY))));

    value(useCases.clusters().delete("c1"));

    await().until(() -> !answers(before.getFirst()));
  }
}
