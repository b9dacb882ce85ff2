package io.ottla.cluster.directory.identity;

/**
 * The version that is stored in the identity files of a data directory, and in the restore points
 * and snapshots of a backup. It covers all files that they lead to. Data of any other version is
 * rejected, and a {@link FeatureLevel} has a meaning only within one version.
 *
 * <p>Until 1.0 is released, a change of a stored format raises the version. From then on, it adds a
 * feature level instead.
 */
public final class FormatVersion {
  /** The only version that this build reads and writes. */
  public static final int CURRENT = 16;

  private FormatVersion() {}
}
