package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;

/** All nodes share a slow connection to the bucket. The way out is to wait for the backup. */
record SlowBucketIncident(Context context) implements Incident {
  private static final int BYTES_PER_SECOND = 256 << 10;

  /** Keeps the backlog from being uploaded until all nodes have reported it. */
  private static final int CONGESTED_BYTES_PER_SECOND = 8 << 10;

  private static final int BACKLOG_BYTES = 512 << 10;
  private static final Duration MIN_REPORTED_LAG = Duration.ofSeconds(5);

  @Override
  public void inject() {
    context.bucket().limitBandwidth(BYTES_PER_SECOND);
  }

  @Override
  public void awaitTrueStatus() throws IOException, InterruptedException {
    context.bucket().limitBandwidth(CONGESTED_BYTES_PER_SECOND);
    context.workload().writeLargeEvent(BACKLOG_BYTES);
    context
        .backups()
        .awaitStatus(
            "is behind, but not failing",
            status ->
                status.hasState("active", "starting")
                    && status.alerts().isEmpty()
                    && status.lagsAtLeast(MIN_REPORTED_LAG)
                    && !status.durability().contains("up to date"));
    context.bucket().limitBandwidth(BYTES_PER_SECOND);
  }

  @Override
  public void recover() throws IOException, InterruptedException {
    context
        .backups()
        .awaitStatus(
            "has caught up with the writes",
            status -> status.hasState("active") && status.durability().contains("up to date"));
  }

  @Override
  public void injectAndRestore(Backups.RestorePoint last) throws IOException, InterruptedException {
    inject();
    context.backups().restoreCluster(Api.object().put("take_over", true));
  }
}
