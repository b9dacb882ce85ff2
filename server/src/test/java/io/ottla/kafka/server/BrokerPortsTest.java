package io.ottla.kafka.server;

import static io.ottla.service.monitoring.ProblemAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.KafkaAddress;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.driver.FreePorts;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.TestServices;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.monitoring.HealthProblem;
import io.ottla.service.monitoring.ProblemScope;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.BindException;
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
import java.util.concurrent.CompletableFuture;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the lifecycle of the brokers' Kafka ports with real sockets. */
class BrokerPortsTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @TempDir private Path directory;
  private ServerSocket defaultPortSocket;
  private Deployment deployment;
  private Services services;
  private KafkaServer server;
  private BrokerPorts ports;
  private List<AdvertisedAddress> advertised = List.of(AdvertisedAddress.parse("kafka.test"));

  @BeforeEach
  void start() throws IOException {
    defaultPortSocket = new ServerSocket();
    defaultPortSocket.setReuseAddress(true);
    defaultPortSocket.bind(new InetSocketAddress(LOOPBACK, FreePorts.find(3).getFirst()));
    startServer();
  }

  private void startServer() throws IOException {
    startWithoutPorts();
    ports = BrokerPorts.start(deployment, server::listen);
  }

  private void startWithoutPorts() throws IOException {
    deployment =
        Deployment.open(
            TestDeployment.config(
                List.of(directory),
                new ServerAddress(
                    "127.0.0.1",
                    8080,
                    new KafkaAddress(
                        "127.0.0.1",
                        advertised,
                        OptionalInt.of(defaultPortSocket.getLocalPort()),
                        List.of())),
                new SystemDisk(),
                InstantSource.system(),
                TestDeployment.settings(ReplicationSettings.production()),
                TestDeployment.NO_RESERVE),
            Optional::empty);
    services = TestServices.start(deployment);
    server = TestKafkaServers.start(services, /* autoCreateTopics= */ false);
  }

  private void stopServer() throws IOException {
    deployment.endLongPolls();
    ports.close();
    server.close();
    services.close();
    deployment.close();
  }

  @AfterEach
  void stop() throws IOException {
    stopServer();
    defaultPortSocket.close();
  }

  private ServiceResult<ClusterDescription> create(
      String name, int brokers, OptionalInt kafkaPort) {
    return ServiceResult.of(() -> services.clusters().create(newCluster(name, brokers, kafkaPort)));
  }

  private static Clusters.NewCluster newCluster(String name, int brokers, OptionalInt kafkaPort) {
    return new Clusters.NewCluster(
        name,
        OptionalInt.of(brokers),
        Optional.empty(),
        OptionalInt.empty(),
        OptionalDouble.empty(),
        kafkaPort);
  }

  private ClusterDescription describe(String name) {
    return services.describeClusters(Permissions.ALL).describe(name);
  }

  private static <T> T unwrap(ServiceResult<T> result) {
    return switch (result) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T> failure ->
          throw new AssertionError("request failed: " + failure);
    };
  }

  private static List<Integer> openPorts(ClusterDescription cluster) {
    return cluster.brokers().stream()
        .map(BrokerDescription::kafkaPort)
        .filter(OptionalInt::isPresent)
        .map(OptionalInt::getAsInt)
        .toList();
  }

  private static boolean isListening(int port) {
    try (Socket socket = new Socket(LOOPBACK, port)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  @Tag("merge")
  void createWaitsForASlowListener() {
    var isOpening = new CompletableFuture<Boolean>();
    var mayOpen = new CompletableFuture<Boolean>();
    ports.close();
    ports =
        BrokerPorts.start(
            deployment,
            (broker, port) -> {
              isOpening.complete(true);
              mayOpen.join();
              return server.listen(broker, port);
            });

    var created =
        CompletableFuture.supplyAsync(() -> create("c1", 1, OptionalInt.of(KafkaPorts.ANY)));
    try {
      await().until(isOpening::isDone);
      await().during(Duration.ofSeconds(3)).until(() -> !created.isDone());
    } finally {
      mayOpen.complete(true);
    }

    assertThat(openPorts(unwrap(created.join()))).hasSize(1).allMatch(BrokerPortsTest::isListening);
  }

  @Test
  void reportsReasonForBindFailure() throws IOException {
    stopServer();
    startWithoutPorts();
    ports =
        BrokerPorts.start(
            deployment,
            (_, _) -> {
              throw new BindException("Permission denied");
            });

    assertThat(unwrap(create("c1", 1, OptionalInt.empty())).kafkaError())
        .contains(
            "port " + defaultPortSocket.getLocalPort() + " cannot be opened: Permission denied");
  }

  @Test
  @Tag("merge")
  void portClosesOnBrokerCrashAndReopensOnRestart() {
    ClusterDescription cluster = unwrap(create("c1", 3, OptionalInt.of(KafkaPorts.ANY)));
    List<Integer> initialPorts = openPorts(cluster);

    assertThat(initialPorts).hasSize(3).allMatch(BrokerPortsTest::isListening);
    assertThat(cluster.kafkaAddress()).contains("kafka.test:" + initialPorts.getFirst());

    services.clusters().stopBroker("c1", 2, StopMode.CRASH, Consent.FORCE);
    await().until(() -> !isListening(initialPorts.get(1)));
    assertThat(openPorts(describe("c1"))).containsExactly(initialPorts.get(0), initialPorts.get(2));

    services.clusters().startBroker("c1", 2);
    await().until(() -> openPorts(describe("c1")).equals(initialPorts));
    assertThat(isListening(initialPorts.get(1))).isTrue();
  }

  @Test
  void retriesBindingDefaultPortUntilItIsFree() throws IOException {
    ClusterDescription first = unwrap(create("c1", 1, OptionalInt.empty()));

    assertThat(first.kafkaAddress()).isEmpty();
    assertThat(first.kafkaError())
        .contains("port " + defaultPortSocket.getLocalPort() + " is in use");
    assertThat(openPorts(first)).isEmpty();
    await().until(() -> services.readiness().reasonsNotReady().isEmpty()); // HTTP still works
    assertProblem("node_degraded", problemWith(first.kafkaError().orElseThrow()));

    defaultPortSocket.close();
    await().until(() -> !openPorts(describe("c1")).isEmpty());
    assertThat(describe("c1").kafkaError()).isEmpty();
    assertThat(describe("c1").kafkaAddress())
        .contains("kafka.test:" + defaultPortSocket.getLocalPort());
    await().until(() -> problemWith("Kafka").isEmpty());
  }

  private Optional<HealthProblem> problemWith(String text) {
    return services.describeProblems(Permissions.ALL).findAll(ProblemScope.ALL, List.of()).stream()
        .filter(problem -> problem.summary().contains(text))
        .findAny();
  }

  @Test
  void firstClusterKeepsDefaultPortAcrossRestart() throws IOException {
    defaultPortSocket.close();
    unwrap(create("c1", 1, OptionalInt.empty()));
    assertThat(unwrap(create("c2", 1, OptionalInt.empty())).kafkaAddress()).isEmpty();

    stopServer();
    startServer();

    assertThat(openPorts(describe("c1"))).containsExactly(defaultPortSocket.getLocalPort());
    assertThat(describe("c2").kafkaAddress()).isEmpty();
  }

  @Test
  void serverIsNotReadyUntilPortsAreOpen() throws IOException {
    unwrap(create("c1", 1, OptionalInt.of(KafkaPorts.ANY)));
    stopServer();
    startWithoutPorts();
    await().until(() -> deployment.onlineClusters().getFirst().reasonsNotReady().isEmpty());

    String reason = "cluster c1: the Kafka ports are not open yet";
    assertThat(services.readiness().reasonsNotReady()).contains(reason);
    assertThat(services.readiness().reasonsNodeNotReady()).contains(reason);

    ports = BrokerPorts.start(deployment, server::listen);
    assertThat(services.readiness().reasonsNotReady()).doesNotContain(reason);
    assertThat(services.readiness().reasonsNodeNotReady()).doesNotContain(reason);
  }

  @Test
  void serverStaysReadyWhilePortsOfNewClusterAreOpened() {
    assertThat(services.readiness().reasonsNotReady()).isEmpty();
    ports.close();
    Clusters.NewCluster cluster = newCluster("c1", 1, OptionalInt.of(KafkaPorts.ANY));

    services.clusters().create(cluster, /* originalNumber= */ OptionalInt.empty());

    assertThat(services.readiness().reasonsNotReady()).isEmpty();
    String reason = "cluster c1: the Kafka ports are not open yet";
    assertThat(services.readiness().warnings()).contains(reason);
    assertThat(services.readiness().reasonsNodeNotReady()).contains(reason);
  }

  /** Frees the default port and restarts the server with the given advertised addresses. */
  private void restartAdvertising(String... addresses) throws IOException {
    stopServer();
    defaultPortSocket.close();
    advertised = Stream.of(addresses).map(AdvertisedAddress::parse).toList();
    startServer();
  }

  @Test
  void eachBrokerOfClusterOnDefaultPortHasItsAdvertisedAddress() throws IOException {

    restartAdvertising("a.test:1001", "b.test:2002", "c.test:3003");

    unwrap(create("c1", 3, OptionalInt.empty()));
    ClusterDescription other = unwrap(create("c2", 1, OptionalInt.of(KafkaPorts.ANY)));

    assertThat(deployment.cluster(Optional.of("c1")).endpoints())
        .extracting(BrokerEndpoint::address)
        .containsExactly("a.test:1001", "b.test:2002", "c.test:3003");
    assertThat(isListening(defaultPortSocket.getLocalPort() + 2)).isTrue();
    assertThat(openPorts(other)).singleElement().matches(BrokerPortsTest::isListening);
    assertThat(other.kafkaAddress()).contains("a.test:" + openPorts(other).getFirst());
  }

  @Test
  @Tag("merge")
  void singleAdvertisedPortServesAllBrokersEvenAfterFirstBrokerCrashes() throws Exception {
    String address = "localhost:" + defaultPortSocket.getLocalPort();
    restartAdvertising(address);
    assertThat(unwrap(create("c1", 3, OptionalInt.empty())).kafkaAddress()).contains(address);
    Map<String, Object> settings =
        KafkaClients.config(
            address,
            Map.of(
                "group.id",
                "g",
                "auto.offset.reset",
                "earliest",
                "session.timeout.ms",
                HangTimeout.MILLIS));
    List<String> sent = new ArrayList<>();
    List<String> received = new ArrayList<>();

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
            .until(() -> {
              consumer.poll(Duration.ofMillis(100)).forEach(record -> received.add(record.value()));
              return received.size() >= sent.size();
            });
        consumer.commitSync();
        assertThat(admin.describeCluster().nodes().get())
            .extracting(node -> node.id() + " " + node.host() + ":" + node.port())
            .containsExactly("1 " + address);
        services.clusters().stopBroker("c1", 1, StopMode.CRASH, Consent.FORCE);
      }
    }

    assertThat(received).containsExactlyInAnyOrderElementsOf(sent);
  }

  @Test
  void portsCanBeChangedAndDisabled() throws IOException {
    List<Integer> initialPorts = openPorts(unwrap(create("c1", 1, OptionalInt.of(KafkaPorts.ANY))));

    var result =
        ServiceResult.of(() ->
            services.clusters().alter("c1", OptionalInt.of(defaultPortSocket.getLocalPort())));
    assertThat(result)
        .isInstanceOfSatisfying(
            ServiceResult.Rejected.class,
            failure -> assertThat(failure.error().code()).isEqualTo(ErrorCode.PORT_IN_USE));
    assertThat(openPorts(describe("c1"))).isEqualTo(initialPorts);

    ClusterDescription closed = services.clusters().alter("c1", OptionalInt.of(KafkaPorts.NONE));
    assertThat(closed.kafkaAddress()).isEmpty();
    await().until(() -> !isListening(initialPorts.getFirst()));

    int port = FreePorts.find(1).getFirst();
    assertThat(openPorts(services.clusters().alter("c1", OptionalInt.of(port))))
        .containsExactly(port);
    assertThat(isListening(port)).isTrue();
  }

  @Test
  void deletingClusterClosesItsPorts() {
    List<Integer> initialPorts = openPorts(unwrap(create("c1", 1, OptionalInt.of(KafkaPorts.ANY))));

    services.clusters().delete("c1", Consent.DEFAULT);

    await().until(() -> !isListening(initialPorts.getFirst()));
  }
}
