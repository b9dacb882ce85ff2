package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.service.admin.Clusters;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a failed fsync is not retried. Data may have been lost even if a later fsync of the
 * same file succeeds.
 */
class FsyncFailureTest {

  @TempDir Path data;

  private final AckedEvents events = new AckedEvents("c1");

  /** Partition files of broker 2 that were fsynced after the injected failure. */
  private final List<Path> syncedAfterFailure = new CopyOnWriteArrayList<>();

  private final AtomicReference<Path> failedFile = new AtomicReference<>();

  private void failFirstSegmentFsync(Operation operation, Path path) throws IOException {
    String name = path.toString();
    if (operation != Operation.FORCE || !name.contains("/broker-2/topics/")) {
      return;
    }
    if (name.endsWith(".log") && failedFile.compareAndSet(null, path)) {
      throw new IOException("Input/output error");
    }
    if (failedFile.get() != null) {
      syncedAfterFailure.add(path);
    }
  }

  @Test
  void fsyncFailureStopsOnlyAffectedBrokerUntilManualRestart() throws IOException {
    FaultInjectingDisk disk = new FaultInjectingDisk();
    try (var deployment = TestDeployment.open(TestDeployment.config(disk, data))) {
      deployment.createCluster("c1", 3);
      deployment.createTopic("t", 3);
      Broker broker = deployment.deployment().find("c1").orElseThrow().brokers().get(1);
      disk.setFault(this::failFirstSegmentFsync);

      events.publish(deployment, 20);
      await().until(() -> broker.state() == BrokerState.FAILED);

      assertThat(broker.failure().orElseThrow().shortage()).isEmpty();
      events.publish(deployment, 20);
      events.awaitAll(deployment);
      await().until(() -> broker.raft().isEmpty());
      assertThat(syncedAfterFailure).doesNotContain(failedFile.get());

      new Clusters(deployment.deployment()).startBroker("c1", 2);
      assertThat(broker.state()).isEqualTo(BrokerState.RUNNING);
      AckedEvents.awaitInSync(deployment, "c1", 2);
      events.publish(deployment, 20);
      events.awaitAll(deployment);
    }
  }
}
