package io.ottla.replication.api;

import java.time.Duration;

/** Provides the {@link ReplicationSettings} of tests. */
public final class TestReplicationSettings {
  private TestReplicationSettings() {}

  /**
   * Returns test settings, with limits and timeouts small enough to trigger within a second. On a
   * single node, the short election timeouts cause no election while the leader is healthy.
   */
  public static ReplicationSettings create() {
    return new ReplicationSettings(
        Duration.ofMillis(300),
        Duration.ofMillis(600),
        Duration.ofMillis(50),
        Duration.ofMillis(150),
        16 * 1024,
        4 * 1024,
        32 * 1024,
        Duration.ofMillis(500),
        128 * 1024,
        10_000,
        Duration.ofSeconds(10),
        Duration.ofMillis(50),
        ErasureDeadline.DEFAULT);
  }
}
