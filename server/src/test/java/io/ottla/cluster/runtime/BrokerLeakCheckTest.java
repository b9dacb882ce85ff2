package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.BrokerLeakCheck;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokerLeakCheckTest {
  @Test
  void findsReplicasOnlyWhileTheirBrokerRuns(@TempDir Path directory) throws IOException {
    try (TestDeployment deployment = TestDeployment.open(directory)) {
      deployment.createCluster("c1", 1);

      assertThat(BrokerLeakCheck.runningReplicas(directory)).isNotEmpty();
    }

    assertThat(BrokerLeakCheck.runningReplicas(directory)).isEmpty();
  }
}
