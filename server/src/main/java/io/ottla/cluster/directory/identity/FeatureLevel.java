package io.ottla.cluster.directory.identity;

/**
 * Feature levels, which gate the formats that the nodes of a deployment may write. Each level
 * includes the lower ones. The level is raised when a feature is first used, provided that all
 * nodes support it. See decision 56.
 */
public final class FeatureLevel {
  /** The level of a new deployment. */
  public static final int INITIAL = 0;

  /** Enables the entry, checkpoint and file formats for cell splits. */
  public static final int SPLITS = 1;

  /** Enables the entry and checkpoint formats for transactions. Same level as {@link #SPLITS}. */
  public static final int TRANSACTIONS = SPLITS;

  /** The highest level that this build supports. */
  public static final int LATEST = SPLITS;

  private FeatureLevel() {}
}
