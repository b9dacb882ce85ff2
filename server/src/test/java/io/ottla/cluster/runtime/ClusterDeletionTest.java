package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.platform.result.Consent;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.DescribeClusters;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests that a partly deleted or partly created cluster is reported or cleaned up. */
@Execution(ExecutionMode.CONCURRENT)
class ClusterDeletionTest {
  @TempDir Path data;

  private final FaultInjectingDisk disk = new FaultInjectingDisk();
  private final AckedEvents events = new AckedEvents("c1");

  private TestDeployment openWithData() throws IOException {
    TestDeployment deployment = TestDeployment.open(TestDeployment.config(disk, data));
    deployment.createCluster("c1", 1);
    deployment.createTopic("t", 1);
    events.publish(deployment, 5);
    return deployment;
  }

  @Test
  void deletionThatFailsToStartLeavesClusterIntact() throws IOException {
    try (var deployment = openWithData()) {
      boolean[] failed = {false};
      disk.setFault((operation, path) -> {
        if (operation == Operation.WRITE && path.endsWith("cluster.copy") && !failed[0]) {
          failed[0] = true;
          throw new IOException("No space left on device");
        }
      });

      assertThatThrownBy(() -> new Clusters(deployment.deployment()).delete("c1", Consent.DEFAULT))
          .isInstanceOf(UncheckedIOException.class);

      events.publish(deployment, 5);
      events.awaitAll(deployment);
    }
    try (var deployment = TestDeployment.open(data)) {
      deployment.awaitReady();
      events.awaitAll(deployment);
      new Clusters(deployment.deployment()).delete("c1", Consent.DEFAULT);
      assertThat(data.resolve("c1")).doesNotExist();
    }
  }

  @Test
  void partialDeletionIsReportedAndCanBeRetried() throws IOException {
    try (var deployment = openWithData()) {
      disk.setFault((operation, path) -> {
        if (operation == Operation.WRITE && path.endsWith("deployment.json")) {
          throw new IOException("No space left on device");
        }
      });
      var clusters = new Clusters(deployment.deployment());

      assertThatThrownBy(() -> clusters.delete("c1", Consent.DEFAULT))
          .isInstanceOf(UncheckedIOException.class);
      assertThat(deployment.deployment().onlineClusters()).isEmpty();
      assertThat(
              new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
                  .offlineClusters())
          .singleElement()
          .satisfies(offline ->
              assertThat(offline.state()).isEqualTo(OfflineCluster.OfflineState.DELETING));

      disk.setFault((operation, path) -> {});
      clusters.delete("c1", Consent.DEFAULT);
      assertThat(data.resolve("c1")).doesNotExist();
      assertThat(
              new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
                  .offlineClusters())
          .isEmpty();
      deployment.createCluster("c1", 1);
    }
  }

  @Test
  void nextStartupCompletesPartialDeletion() throws IOException {
    try (var deployment = openWithData()) {
      disk.setFault((operation, path) -> {
        if (operation == Operation.WRITE && path.endsWith("deployment.json")) {
          throw new IOException("No space left on device");
        }
      });
      assertThatThrownBy(() -> new Clusters(deployment.deployment()).delete("c1", Consent.DEFAULT))
          .isInstanceOf(UncheckedIOException.class);
    }

    try (var deployment = TestDeployment.open(data)) {
      assertThat(data.resolve("c1")).doesNotExist();
      assertThat(deployment.deployment().onlineClusters()).isEmpty();
      assertThat(
              new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
                  .offlineClusters())
          .isEmpty();
    }
  }

  @Test
  void partialCreationIsCleanedUpOnlyByNextStartup() throws IOException {
    try (var deployment = openWithData()) {
      disk.setFault((operation, path) -> {
        if (operation == Operation.WRITE && path.endsWith("c2/broker-1/broker.json")) {
          throw new IOException("No space left on device");
        }
      });
      assertThatThrownBy(() -> deployment.createCluster("c2", 1))
          .isInstanceOf(UncheckedIOException.class);
      assertThat(data.resolve("c2/cluster.json")).exists();
    }

    try (var deployment = TestDeployment.open(data)) {
      assertThat(data.resolve("c2")).doesNotExist();
      deployment.awaitReady();
      events.awaitAll(deployment);
      deployment.createCluster("c2", 1);
      assertThat(deployment.deployment().onlineClusters())
          .extracting(cluster -> cluster.identity().number())
          .containsExactly(0, 2);
    }
  }
}
