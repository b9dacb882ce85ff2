package io.ottla.storage.bucket;

import java.time.Duration;
import java.util.Optional;

/** Builds bucket settings for tests. */
public final class TestBucketSettings {
  private TestBucketSettings() {}

  /** Returns the default settings for a store. */
  public static BucketSettings of(ObjectStore store) {
    return of(store, Duration.ofSeconds(5));
  }

  /** Returns the default settings for a store, with the given time between restore points. */
  public static BucketSettings of(ObjectStore store, Duration backupInterval) {
    return new BucketSettings(
        new Bucket(store),
        backupInterval,
        Duration.ofDays(3),
        Optional.empty(),
        1L << 30,
        Duration.ofDays(7));
  }

  /** Returns a copy with the given time between restore points. */
  public static BucketSettings withBackupInterval(
      BucketSettings settings, Duration backupInterval) {
    return new BucketSettings(
        settings.bucket(),
        backupInterval,
        settings.backupRetention(),
        settings.localRetention(),
        settings.cacheBytes(),
        settings.scrubInterval());
  }

  /** Returns a copy with the given retention of restore points. */
  public static BucketSettings withBackupRetention(
      BucketSettings settings, Duration backupRetention) {
    return new BucketSettings(
        settings.bucket(),
        settings.backupInterval(),
        backupRetention,
        settings.localRetention(),
        settings.cacheBytes(),
        settings.scrubInterval());
  }

  /** Returns a copy with the given default of the local retention. */
  public static BucketSettings withLocalRetention(
      BucketSettings settings, Optional<Duration> localRetention) {
    return new BucketSettings(
        settings.bucket(),
        settings.backupInterval(),
        settings.backupRetention(),
        localRetention,
        settings.cacheBytes(),
        settings.scrubInterval());
  }

  /** Returns a copy with the given time between scrubs. */
  public static BucketSettings withScrubInterval(BucketSettings settings, Duration scrubInterval) {
    return new BucketSettings(
        settings.bucket(),
        settings.backupInterval(),
        settings.backupRetention(),
        settings.localRetention(),
        settings.cacheBytes(),
        scrubInterval);
  }
}
