package io.ottla.cluster.directory.identity;

import io.ottla.cluster.api.FeatureLevel;

/**
 * The version that is stored in the identity files of a data directory, and in the restore points
 * and snapshots of a backup. It covers all files that they lead to. Data of any other version is
 * rejected, and a {@link FeatureLevel} has a meaning only within one version.
 *
 * <p>A change of a stored format adds a feature level, and does not raise this version.
 */
public final class FormatVersion {
  /** The only version that this build reads and writes. */
  public static final int CURRENT = 16;

  private FormatVersion() {}
}
