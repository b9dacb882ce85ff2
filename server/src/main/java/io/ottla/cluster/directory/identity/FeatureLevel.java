package io.ottla.cluster.directory.identity;

/**
 * The formats that the nodes of a deployment may write. Each level includes the lower ones. A level
 * is raised at the first use of what needs it, once all nodes read it. See decision 56.
 */
public final class FeatureLevel {
  /** The level of a new deployment. */
  public static final int FIRST = 0;

  /** The entries, checkpoints and files of cells that split. */
  public static final int SPLITS = 1;

  /** The entries and checkpoints of transactions, which came in the same release. */
  public static final int TRANSACTIONS = SPLITS;

  /** The highest level that this build reads. */
  public static final int NEWEST = SPLITS;

  private FeatureLevel() {}
}
