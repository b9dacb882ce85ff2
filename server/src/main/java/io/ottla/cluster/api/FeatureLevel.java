package io.ottla.cluster.api;

/**
 * Feature levels, which determine the formats that a deployment may write. Each level includes the
 * lower ones. A new deployment starts at the highest level that its nodes support. After that, only
 * an operator raises the level, and it is never lowered.
 *
 * <p>{@code docs/internals/formats.md} explains how to add a level.
 */
public final class FeatureLevel {
  /** The level of a new multi-node deployment until its first controller has chosen one. */
  public static final int UNSET = -1;

  /** The formats of version 1.0. */
  public static final int V1_0 = 1;

  /** The formats of version 2.0. */
  public static final int V2_0 = 2;

  /** The highest level that this build supports. */
  public static final int LATEST = V2_0;

  private FeatureLevel() {}
}
