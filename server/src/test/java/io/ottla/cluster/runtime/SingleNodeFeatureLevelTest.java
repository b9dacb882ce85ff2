package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.directory.identity.FeatureLevel;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.service.admin.AdministerFeatures;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.Topics;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.metadata.Queue.QueueSettings;
import io.ottla.state.metadata.TopicSetting;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.RetryPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SingleNodeFeatureLevelTest {
  private static final int OLD_LEVEL = FeatureLevel.LATEST - 1;

  @TempDir private Path data;

  @Test
  void newServerStartsAtTheLatestLevel() throws IOException {
    try (Deployment deployment = open()) {
      assertThat(deployment.featureLevel()).isEqualTo(FeatureLevel.LATEST);
    }
  }

  @Test
  void levelStaysUntilTheOperatorRaisesIt() throws IOException {
    files().setFeatureLevel(OLD_LEVEL);
    files().reserveClusterNumber(1);

    try (Deployment deployment = open()) {
      AdministerFeatures features = new AdministerFeatures(deployment);
      assertThat(TestDeployment.error(features.upgrade(FeatureLevel.LATEST + 1)).detail())
          .contains("supports only");
      assertThat(features.describe().level()).isEqualTo(OLD_LEVEL);

      TestDeployment.value(features.upgrade(FeatureLevel.LATEST));
    }

    assertThat(files().featureLevel()).isEqualTo(FeatureLevel.LATEST);
  }

  @Test
  void unsupportedLevelIsRejectedBeforeTheNodeJoins() throws IOException {
    files().setFeatureLevel(FeatureLevel.LATEST + 1);
    Deployment.NodeJoiner joiner =
        () -> {
          throw new IOException("joined");
        };

    assertThatThrownBy(() -> Deployment.open(TestDeployment.config(data), joiner))
        .hasMessageContaining("run the newer build");
  }

  @Test
  void jobsKeepTheOldFormatUntilTheLevelIsRaised() throws IOException {
    files().setFeatureLevel(FeatureLevel.V1_0);
    try (TestDeployment fixture = TestDeployment.open(data)) {
      fixture.createCluster("c1", 1);
      Deployment deployment = fixture.deployment();
      TestDeployment.value(
          new Topics(deployment).create(request(TopicSetting.RETENTION_MS, "3600000")));
      Queues queues = new Queues(deployment);
      ServedQueue queue =
          TestDeployment.value(
              queues.create(
                  Optional.empty(),
                  "q",
                  List.of("t"),
                  QueueSettings.defaults(0),
                  Optional.empty()));
      var limited =
          new QueueSettings(
              0, 1000, RetryPolicy.DEFAULT, false, false, Optional.empty(), false, 5000);

      assertThat(queue.partitions().getFirst().rules())
          .isEqualTo(new QueueRules(30_000, RetryPolicy.DEFAULT, false, 0));
      assertThat(TestDeployment.value(queue.lastSeen())).isEmpty();
      for (var result :
          List.of(queue.requireJobs(), queues.alter(queue, current -> current.with(limited)))) {
        assertThat(TestDeployment.error(result).detail()).contains("ottla feature upgrade");
      }

      TestDeployment.value(new AdministerFeatures(deployment).upgrade(FeatureLevel.LATEST));
      TestDeployment.value(queues.alter(queue, current -> current.with(limited)));
    }
  }

  private static TopicRequest request(TopicSetting setting, String value) {
    return TopicRequest.of(
        Optional.empty(),
        "t",
        OptionalInt.of(1),
        config -> config.with(setting, value).withDeclaredReplicas(1));
  }

  private Deployment open() throws IOException {
    return Deployment.open(TestDeployment.config(data));
  }

  private DeploymentFiles files() throws IOException {
    SystemDisk disk = new SystemDisk();
    return DeploymentFiles.open(disk, List.of(data), new ClusterFiles(disk, List.of(data)));
  }
}
