package io.ottla.cluster.runtime;

import static io.ottla.platform.result.Rejections.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.identity.ClusterFiles;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.service.admin.AdministerFeatures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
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
      assertThat(errorOf(() -> features.upgrade(FeatureLevel.LATEST + 1)).detail())
          .contains("supports only");
      assertThat(features.describe().level()).isEqualTo(OLD_LEVEL);

      features.upgrade(FeatureLevel.LATEST);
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

  private Deployment open() throws IOException {
    return Deployment.open(TestDeployment.config(data), Optional::empty);
  }

  private DeploymentFiles files() throws IOException {
    SystemDisk disk = new SystemDisk();
    return DeploymentFiles.open(disk, List.of(data), new ClusterFiles(disk, List.of(data)));
  }
}
