package io.ottla.service.admin;

import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes and raises the deployment's feature level. Thread-safe. */
public final class AdministerFeatures {
  private final Deployment deployment;

  /**
   * The feature level, and what each node supports. Serialized in the response to {@code GET
   * /feature}, so the component names are public API.
   *
   * @param level the current level; -1 until a new multi-node deployment has chosen one
   * @param availableLevel the highest level that all nodes are known to support
   */
  public record Features(int level, int availableLevel, List<NodeSupport> nodes) {}

  /** The version of a node and its highest level. Both are empty while it is unreachable. */
  public record NodeSupport(int id, Optional<String> version, Optional<Integer> maxLevel) {}

  public AdministerFeatures(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Returns what this node has observed. A standalone server is node 1. Never blocks. */
  public Features describe() {
    List<NodeSupport> nodes =
        deployment
            .nodes()
            .map(local -> supportOf(local.members().ids(), local.members().builds()))
            .orElseGet(() -> supportOf(List.of(1), Map.of(1, Build.CURRENT)));
    int level = deployment.featureLevel();
    int available =
        nodes.stream().mapToInt(node -> node.maxLevel().orElse(level)).min().orElse(level);
    return new Features(level, available, nodes);
  }

  private static List<NodeSupport> supportOf(List<Integer> ids, Map<Integer, Build> builds) {
    List<NodeSupport> nodes = new ArrayList<>();
    for (int id : ids) {
      Optional<Build> build = Optional.ofNullable(builds.get(id));
      nodes.add(new NodeSupport(id, build.map(Build::version), build.map(Build::maxFeatureLevel)));
    }
    return nodes;
  }

  /**
   * Raises the feature level, after which builds that do not support it cannot start. Idempotent.
   *
   * @return the new state
   * @throws ServiceException {@code INVALID_FEATURE_LEVEL} if the level is below the current one,
   *     or if a node is unreachable or does not support it
   */
  public Features upgrade(int level) {
    var audit = AuditedOperation.begin(OperationType.FEATURE_UPGRADE, "").with("level", level);
    return audit.call(() -> raiseLevel(level));
  }

  private Features raiseLevel(int level) {
    Features current = describe();
    if (level == current.level()) {
      return current;
    }
    if (level < current.level()) {
      throw new ServiceException(
          ErrorCode.INVALID_FEATURE_LEVEL,
          "the feature level is %s, and cannot be lowered".formatted(current.level()));
    }
    List<String> problems = new ArrayList<>();
    for (NodeSupport node : current.nodes()) {
      if (node.maxLevel().isEmpty()) {
        problems.add("node %s is unreachable (start, replace or remove it)".formatted(node.id()));
      } else if (node.maxLevel().get() < level) {
        problems.add(
            "node %s supports only up to %s (upgrade it)"
                .formatted(node.id(), node.maxLevel().get()));
      }
    }
    if (!problems.isEmpty()) {
      throw new ServiceException(
          ErrorCode.INVALID_FEATURE_LEVEL,
          "all nodes must support feature level %s: %s"
              .formatted(level, String.join("; ", problems)));
    }
    deployment.raiseFeatureLevel(level);
    return describe();
  }
}
