package io.ottla.cli.terminal;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --cluster} option, which selects the cluster of a topic, group or queue. */
public final class ClusterOption {
  @Option(
      names = "--cluster",
      paramLabel = "CLUSTER",
      completionCandidates = Completions.Clusters.class,
      description = "Cluster name. Optional if unambiguous.")
  private @Nullable String cluster;

  /** Returns the cluster name, or null if the option was omitted. */
  public @Nullable String name() {
    return cluster;
  }
}
