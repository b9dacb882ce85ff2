package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerFailure;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.admin.DescribeClusters;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests that a read error during startup affects only the broker, cluster or deployment that owns
 * the file.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("merge")
class UnreadableFilesTest {
  private static final AckedEvents INITIAL_EVENTS = new AckedEvents("c1");

  @TempDir static Path template;
  @TempDir Path data;

  private final AckedEvents events = INITIAL_EVENTS.copy();

  @BeforeAll
  static void createClusters() throws IOException {
    try (var deployment = TestDeployment.open(template)) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      INITIAL_EVENTS.publish(deployment, 10);
      deployment.createCluster("c2", 1);
    }
  }

  @BeforeEach
  void copyClusters() throws IOException {
    AckedEvents.copyTree(template, data);
  }

  private static FaultInjectingDisk failingDisk(BiPredicate<Operation, Path> shouldFail) {
    FaultInjectingDisk disk = new FaultInjectingDisk();
    disk.setFault((operation, path) -> {
      if (shouldFail.test(operation, path)) {
        throw new IOException("Input/output error: " + path);
      }
    });
    return disk;
  }

  private static boolean isNamed(Path path, String... names) {
    return Stream.of(names).anyMatch(path::endsWith);
  }

  @Test
  void unreadableBrokerFilesFailOnlyThatBroker() throws IOException {
    FaultInjectingDisk disk =
        failingDisk((operation, path) ->
            operation == Operation.READ && path.toString().contains("/c1/broker-2/"));

    try (var deployment = TestDeployment.open(TestDeployment.config(disk, data))) {
      deployment.awaitReady();
      events.publish(deployment, 5);
      events.awaitAll(deployment);
      BrokerDescription failed =
          new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
              .describe("c1")
              .brokers()
              .get(1);
      assertThat(failed.state()).isEqualTo(BrokerState.FAILED);
      assertThat(failed.reason().orElseThrow()).contains("Input/output error").contains("broker-2");
    }
  }

  @Test
  void brokerStartsOnceFileDescriptorsAreAvailable() throws IOException {
    FaultInjectingDisk disk = new FaultInjectingDisk();
    disk.setFault((operation, path) -> {
      if (operation == Operation.READ && path.toString().contains("/c1/broker-2/")) {
        throw new IOException("Too many open files");
      }
    });

    try (var deployment = TestDeployment.open(TestDeployment.config(disk, data))) {
      Broker broker = deployment.deployment().find("c1").orElseThrow().brokers().get(1);
      await().until(() -> broker.state() == BrokerState.WAITING);
      // The broker keeps retrying its startup, and reports no failure during an attempt.
      BrokerFailure failure = await().until(broker::failure, Optional::isPresent).orElseThrow();
      assertThat(failure.wireReason()).isEqualTo("waiting_for_descriptors");

      disk.setFault((_, _) -> {});

      await().until(() -> broker.state() == BrokerState.RUNNING);
    }
  }

  @Test
  void unreadableClusterIsOfflineWhileOthersAreServed() throws IOException {
    FaultInjectingDisk disk =
        failingDisk((operation, path) ->
            (operation == Operation.LIST && isNamed(path, "c2"))
                || (operation == Operation.READ && path.toString().contains("/c2/")));

    try (var deployment = TestDeployment.open(TestDeployment.config(disk, data))) {
      assertThat(
              new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
                  .offlineClusters())
          .singleElement()
          .satisfies(offline -> assertThat(offline.reason()).contains("Input/output error"));
      events.awaitAll(deployment);
    }
  }

  @Test
  void toleratesOneInaccessibleCopyOfEachIdentityFile() throws IOException {
    FaultInjectingDisk disk =
        failingDisk((operation, path) ->
            (operation == Operation.READ || operation == Operation.WRITE)
                && isNamed(path, "deployment.json", "cluster.json", "broker.json"));

    try (var deployment = TestDeployment.open(TestDeployment.config(disk, data))) {
      deployment.awaitReady();
      assertThat(
              new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
                  .offlineClusters())
          .isEmpty();
      events.awaitAll(deployment);
    }
  }

  @Test
  void startupFailsIfNoCopyOfDeploymentFileIsReadable() throws IOException {
    FaultInjectingDisk disk =
        failingDisk((operation, path) -> isNamed(path, "deployment.json", "deployment.copy"));

    assertThatThrownBy(() -> TestDeployment.open(TestDeployment.config(disk, data)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("Input/output error");
  }

  @Test
  void recoveryReportContinuesPastUnreadableBroker() throws IOException {
    FaultInjectingDisk disk =
        failingDisk((operation, path) ->
            operation == Operation.READ && path.toString().contains("/c1/broker-2/"));

    List<String> report;
    try (var recovery = OfflineRecovery.open(List.of(data), disk, InstantSource.system())) {
      report = recovery.report();
    }

    assertThat(report)
        .anyMatch(line -> line.contains("broker 2: its directory cannot be read"))
        .anyMatch(line -> line.matches(".*broker 3: its directory .* is valid.*"))
        .anyMatch(line -> line.contains("cluster c2"));
  }
}
