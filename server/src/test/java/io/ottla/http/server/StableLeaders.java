package io.ottla.http.server;

import io.ottla.replication.api.ReplicationSettings;
import java.time.Duration;

/** Settings for tests with several nodes in which no leader fails. */
public final class StableLeaders {
  private StableLeaders() {}

  /**
   * Returns the production settings with election timeouts that a busy machine does not reach. Even
   * longer ones would delay the start of each node.
   */
  public static ReplicationSettings settings() {
    ReplicationSettings production = ReplicationSettings.production();
    return new ReplicationSettings(
        Duration.ofSeconds(3),
        Duration.ofSeconds(5),
        production.firstElectionTimeoutMin(),
        production.firstElectionTimeoutMax(),
        production.journalSegmentBytes(),
        production.journalPreallocateBytes(),
        production.checkpointIntervalBytes(),
        production.checkpointInterval(),
        production.lagRetentionBytes(),
        production.lagRetentionEntries(),
        production.stallTimeout(),
        production.leaderBalanceInterval(),
        production.erasureDeadline());
  }
}
