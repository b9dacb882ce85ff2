package io.ottla.cli.terminal;

import io.ottla.client.admin.ClusterDescription;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --cluster} option, which selects the cluster of a topic, group or queue. */
public final class ClusterOption {
  @Option(
      names = "--cluster",
      paramLabel = "CLUSTER",
      completionCandidates = Completions.Clusters.class,
      description =
          "Cluster name. Default: the cluster that had the topic first, or else the default"
              + " cluster.")
  private @Nullable String cluster;

  /** Returns the cluster name, or null if the option was omitted. */
  public @Nullable String name() {
    return cluster;
  }

  /**
   * Returns the default cluster, or the only one that the token may see. Empty if there are none.
   *
   * @throws CommandFailure if there are several, but the default cluster is not among them
   */
  public static Optional<String> defaultAmong(List<ClusterDescription> clusters) {
    List<String> names = clusters.stream().map(ClusterDescription::name).toList();
    for (ClusterDescription cluster : clusters) {
      if (cluster.isDefault()) {
        return Optional.of(cluster.name());
      }
    }
    if (names.size() > 1) {
      throw CommandFailure.usage("specify one of the clusters: " + String.join(", ", names));
    }
    return names.stream().findFirst();
  }
}
