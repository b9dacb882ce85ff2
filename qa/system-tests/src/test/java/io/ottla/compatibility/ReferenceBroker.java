package io.ottla.compatibility;

import io.ottla.driver.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.awaitility.Awaitility;

/**
 * A single-node Apache Kafka in a child process, with the settings of Kafka's quick start. Its
 * broker id is 1. Thread-safe.
 */
public final class ReferenceBroker implements AutoCloseable {
  /** The Kafka release, which {@code qa/checks/clients} and {@code qa/checks/ecosystem} install. */
  public static final String RELEASE = "4.4.0";

  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final Process process;
  private final String address;

  private ReferenceBroker(Process process, String address) {
    this.process = process;
    this.address = address;
  }

  /**
   * Starts a broker on free loopback ports, and waits until it serves clients.
   *
   * @param directory an existing directory for the broker's data and {@code kafka.log}
   * @param overrides additional broker settings, each as {@code name=value}
   */
  public static ReferenceBroker start(Path directory, String... overrides)
      throws IOException, InterruptedException {
    List<String> addresses = FreePorts.find(2).stream().map(port -> "127.0.0.1:" + port).toList();
    String settings =
        """
        process.roles=broker,controller
        node.id=1
        listeners=PLAINTEXT://%1$s,CONTROLLER://%2$s
        controller.listener.names=CONTROLLER
        controller.quorum.bootstrap.servers=%2$s
        log.dirs=%3$s
        offsets.topic.replication.factor=1
        share.coordinator.state.topic.replication.factor=1
        share.coordinator.state.topic.min.isr=1
        transaction.state.log.replication.factor=1
        transaction.state.log.min.isr=1

        # These only make tests faster.
        group.initial.rebalance.delay.ms=0
        offsets.topic.num.partitions=1
        share.coordinator.state.topic.num.partitions=1
        transaction.state.log.num.partitions=1
        """
            .formatted(addresses.getFirst(), addresses.getLast(), directory.resolve("kafka-data"));
    Path file = directory.resolve("kafka.properties");
    Files.writeString(file, settings + String.join("\n", overrides));
    ReferenceClient.kafkaClass(RELEASE, "kafka.tools.StorageTool")
        .run("format", "--standalone", "--cluster-id=" + Uuid.randomUuid(), "--config=" + file);

    Path log = directory.resolve("kafka.log");
    Process process = brokerCommand().startWithLog(log, file.toString());
    ReferenceBroker broker = new ReferenceBroker(process, addresses.getFirst());
    try {
      broker.awaitReady();
    } catch (RuntimeException e) {
      broker.close();
      throw new IOException("Kafka did not start:\n" + Files.readString(log), e);
    }
    return broker;
  }

  /** Kafka's jars include no logging backend, so the broker uses that of the tests. */
  private static ReferenceClient brokerCommand() {
    String loggingJars =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .filter(jar -> jar.matches(".*(slf4j-api|logback-core|logback-classic)-.*"))
            .collect(Collectors.joining(File.pathSeparator));
    return new ReferenceClient(
        "Kafka",
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Dlogback.configurationFile=src/test/resources/logback-test.xml",
            "-Dkafka.log=WARN",
            "-cp",
            loggingJars + File.pathSeparator + "../../target/kafka-" + RELEASE + "/*",
            "kafka.Kafka"));
  }

  private void awaitReady() {
    Admin admin = Admin.create(Map.of("bootstrap.servers", address));
    try {
      Awaitility.await()
          .atMost(START_TIMEOUT)
          .failFast("the process exited", () -> !process.isAlive())
          .ignoreExceptions()
          .until(() -> !admin.describeCluster().nodes().get().isEmpty());
    } finally {
      admin.close(Duration.ZERO);
    }
  }

  /** Returns the {@code bootstrap.servers} value for Kafka clients. */
  public String bootstrapServers() {
    return address;
  }

  /** Kills the broker and waits for it to exit. */
  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
