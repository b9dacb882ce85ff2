package io.ottla.cluster.node.membership;

import io.ottla.cluster.api.FeatureLevel;
import java.io.IOException;
import java.util.Collection;

/**
 * The build of Ottla that a node runs. Immutable.
 *
 * @param version the release version, for display only
 * @param maxFeatureLevel the highest {@link FeatureLevel} that the build supports
 */
public record Build(String version, int maxFeatureLevel) {
  /** The build of this process. The launcher provides its version. */
  public static final Build CURRENT =
      new Build(System.getProperty("ottla.version", "unknown"), FeatureLevel.LATEST);

  /** Throws if a node reports a feature level that this build does not support. */
  void requireCompatibleWith(Collection<NodeStatus> statuses) throws IOException {
    for (NodeStatus status : statuses) {
      if (status.quorum().featureLevel() > maxFeatureLevel) {
        throw new IOException(
            ("the deployment uses feature level %s, but this version supports only up to %s:"
                    + " upgrade this node")
                .formatted(status.quorum().featureLevel(), maxFeatureLevel));
      }
    }
  }
}
