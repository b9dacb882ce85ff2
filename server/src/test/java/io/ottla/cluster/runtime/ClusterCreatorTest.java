package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterCreatorTest {
  @TempDir private Path data;

  @Test
  void requestWaitsForANewClusterWithoutTheProvisioningLock() throws IOException {
    try (var server = TestDeployment.open(data)) {
      ClusterCreator creator = server.deployment().creator();
      ClusterIdentity main =
          creator.preview(Optional.empty()).orElseThrow().identity().orElseThrow();
      List<Integer> nodes = Collections.nCopies(main.brokers().size(), 1);

      server
          .deployment()
          .withProvisioningLock(() -> {
            creator.register(main, nodes, OptionalInt.empty(), Optional.empty());

            assertThat(
                    CompletableFuture.runAsync(
                        () -> creator.ensureCluster(Optional.empty()), Thread::startVirtualThread))
                .succeedsWithin(HangTimeout.DURATION);
          });
    }
  }

  /** After a crash, a ready cluster without journals would be damaged instead of being removed. */
  @Test
  void clusterIsNotMarkedReadyBeforeItsJournalsExist() throws IOException {
    var disk = new FaultInjectingDisk();
    List<Path> operationsWithoutJournals = new CopyOnWriteArrayList<>();
    disk.setFault((_, path) -> {
      if (isMarkedReady() && new SystemDisk().list(data.resolve("c1/broker-1/raft")).isEmpty()) {
        operationsWithoutJournals.add(path);
      }
    });

    try (var server = TestDeployment.open(TestDeployment.config(disk, data))) {
      server.createCluster("c1", 1);
    }

    assertThat(isMarkedReady()).isTrue();
    assertThat(operationsWithoutJournals).isEmpty();
  }

  private boolean isMarkedReady() throws IOException {
    Path file = data.resolve("c1/cluster.json");
    return Files.exists(file) && Files.readString(file).contains("READY");
  }
}
