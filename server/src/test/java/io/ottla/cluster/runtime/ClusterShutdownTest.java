package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consent;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests closing a cluster concurrently with operations on its brokers. */
class ClusterShutdownTest {
  @TempDir Path data;

  private final FaultInjectingDisk disk = new FaultInjectingDisk();

  @Test
  void closeStopsBrokerThatIsStarting() throws IOException {
    var startupBlocked = new CountDownLatch(1);
    var resumeStartup = new CountDownLatch(1);
    try (var deployment = TestDeployment.open(TestDeployment.config(disk, data))) {
      deployment.createCluster("c1", 3);
      var clusters = new Clusters(deployment.deployment());
      clusters.stopBroker("c1", 2, StopMode.CLEAN, Consent.FORCE);
      Cluster cluster = deployment.deployment().onlineClusters().getFirst();
      Path directory = cluster.brokers().get(1).directory();
      disk.setFault((operation, path) -> {
        if (operation == Operation.LIST && path.startsWith(directory)) {
          startupBlocked.countDown();
          awaitQuietly(resumeStartup);
        }
      });
      var startup = CompletableFuture.supplyAsync(() -> clusters.startBroker("c1", 2));
      awaitQuietly(startupBlocked);

      Thread closer = Thread.ofPlatform().start(cluster::close);
      await()
          .until(() ->
              closer.getState() == Thread.State.TERMINATED
                  || cluster.brokers().getFirst().state() == BrokerState.STOPPED
                  || closer.getState() == Thread.State.WAITING);
      resumeStartup.countDown();
      startup.handle((result, failure) -> result).join();

      await().until(() -> !closer.isAlive());
      assertThat(cluster.brokers()).allMatch(broker -> broker.state() == BrokerState.STOPPED);
      assertThat(cluster.brokers()).allMatch(broker -> broker.raft().isEmpty());
    }
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
