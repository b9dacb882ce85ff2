package io.ottla.server;

import io.ottla.platform.disk.Disk;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.Settings;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.BucketVolume;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The empty file {@code .bucket-required} in each data directory, which keeps a server from losing
 * its backup together with a setting (decision 115). Immutable. The data directories must be
 * locked.
 */
record BucketMarker(Disk disk, Configuration configuration) {
  private static final Logger LOG = LoggerFactory.getLogger(BucketMarker.class);

  /**
   * Durably creates the markers if a bucket is configured, and deletes them if it is {@code off}.
   * Warns of a bucket that may lack its volume.
   *
   * @throws IOException if the setting is absent and a directory has a marker
   */
  void enforce() throws IOException {
    var file = new MarkerFile(disk, configuration.get(Settings.DATA_DIR), ".bucket-required");
    if (configuration.bucket().isPresent()) {
      file.create();
      if (configuration.bucket().get() instanceof BucketUrl.Directory(Path bucket)) {
        // An unresponsive network mount must not delay the start.
        Thread.ofPlatform().daemon().name("bucket-device").start(() -> warnOfVolume(bucket));
      }
      return;
    }
    for (Path directory : file.markedDirectories()) {
      if (configuration.find(Settings.BUCKET).isEmpty()) {
        throw new IOException(
            directory
                + " has been used with a bucket, but none is configured: set --bucket again. To"
                + " run without a backup instead, start with --bucket off");
      }
      file.deleteFrom(directory);
      LOG.warn("the continuous backup has been turned off: dataDir={}", directory);
    }
  }

  private void warnOfVolume(Path bucket) {
    try {
      new BucketVolume(bucket)
          .findWarning(configuration.get(Settings.DATA_DIR))
          .ifPresent(warning -> LOG.warn("{}", warning));
    } catch (IOException e) {
      LOG.debug("cannot determine the device of the bucket: bucket={}", bucket, e);
    }
  }
}
