package io.ottla.storage.bucket;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
  /** How {@code fstab(5)} writes a space or a tab in a path. */
  private static final Pattern OCTAL_ESCAPE = Pattern.compile("\\\\([0-7]{3})");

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
    return Files.getAttribute(existingPartOf(directory), "unix:dev")
        .equals(Files.getAttribute(other, "unix:dev"));
  }

  private Optional<String> describeMissingMount() throws IOException {
    List<Path> mounted = readMountPoints("proc/self/mounts");
    if (mounted.isEmpty()) {
      return Optional.empty(); // The system is not Linux.
    }
    Path real = resolveLinks(directory);
    for (Path point : readMountPoints("etc/fstab")) {
      if (point.getParent() != null
          && (directory.startsWith(point) || real.startsWith(point))
          && !mounted.contains(resolveLinks(point))) {
        return Optional.of("/etc/fstab names %s, but nothing is mounted there".formatted(point));
      }
    }
    return Optional.empty();
  }

  /** Returns the second field of each entry, or nothing if the file cannot be read. */
  private List<Path> readMountPoints(String table) throws IOException {
    Path file = root.resolve(table);
    if (!Files.isReadable(file)) {
      return List.of();
    }
    return new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
        .lines()
        .map(line -> line.strip().split("\\s+", -1))
        .filter(fields -> fields.length > 1 && !fields[0].startsWith("#"))
        .map(fields -> unescape(fields[1]))
        .flatMap(point -> toPath(point).stream())
        .toList();
  }

  /** Returns empty if the process cannot name the path in its locale, and so cannot use it. */
  private static Optional<Path> toPath(String text) {
    try {
      return Optional.of(Path.of(text));
    } catch (InvalidPathException e) {
      return Optional.empty();
    }
  }

  private static String unescape(String field) {
    return OCTAL_ESCAPE
        .matcher(field)
        .replaceAll(match ->
            Matcher.quoteReplacement(Character.toString(Integer.parseInt(match.group(1), 8))));
  }

  private static Path resolveLinks(Path path) throws IOException {
    Path existing = existingPartOf(path);
    return existing.toRealPath().resolve(existing.relativize(path));
  }

  private static Path existingPartOf(Path path) {
    Path parent = path.getParent();
    return parent == null || Files.exists(path) ? path : existingPartOf(parent);
  }
}
