package io.ottla.storage.bucket;

import io.ottla.platform.disk.MountTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Looks for signs that the directory of a bucket is an empty mount point. Immutable. Its methods
 * block while a network mount is unresponsive.
 *
 * <p>{@code ottla backup init} needs force if {@code /etc/fstab} names a mount above the directory
 * that is absent, or if the directory lacks the backup of a cluster that has had one. A directory
 * on the root file system or on the device of the data may be intended, and only gets a warning.
 *
 * <p>S3 needs no marker: a missing bucket is an error there, and objects under a wrong prefix are
 * still not on the server's disk.
 *
 * @param directory an absolute path, which need not exist
 * @param root the directory with {@code etc} and {@code proc}
 */
public record BucketVolume(Path directory, Path root) {
  public BucketVolume(Path directory) {
    this(directory.toAbsolutePath().normalize(), Path.of("/"));
  }

  /**
   * Returns why the volume is taken to be missing, if it is.
   *
   * @param backups the subdirectories that this deployment has written to its bucket
   */
  public Optional<String> findObjection(Collection<String> backups) throws IOException {
    return StoreThreads.call(() ->
        describeMissingMount()
            .or(() ->
                backups.stream()
                    .filter(backup -> !Files.isDirectory(directory.resolve(backup)))
                    .findFirst()
                    .map(backup ->
                        "it lacks %s, the backup of a cluster of this server".formatted(backup))));
  }

  /** Returns why the directory may be a poor place for a backup, if it may. */
  public Optional<String> findWarning(List<Path> dataDirectories) throws IOException {
    return StoreThreads.call(
            () -> {
              Optional<String> missingMount = describeMissingMount();
              if (missingMount.isPresent()) {
                return missingMount;
              }
              for (Path data : dataDirectories) {
                if (sharesDeviceWith(data)) {
                  return Optional.of(
                      "it is on the same device as the data in %s, so one failure can destroy both"
                          .formatted(data));
                }
              }
              return sharesDeviceWith(root)
                  ? Optional.of("it is on the root file system, as an empty mount point would be")
                  : Optional.<String>empty();
            })
        .map(reason -> "bucket %s may lack its volume: %s".formatted(directory, reason));
  }

  private boolean sharesDeviceWith(Path other) throws IOException {
    return Files.getAttribute(MountTable.existingPartOf(directory), "unix:dev")
        .equals(Files.getAttribute(other, "unix:dev"));
  }

  private Optional<String> describeMissingMount() throws IOException {
    return new MountTable(root).describeMissingMount(directory);
  }
}
