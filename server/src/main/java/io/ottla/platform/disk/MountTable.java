package io.ottla.platform.disk;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares the volumes that {@code /etc/fstab} names with those that are mounted. Immutable.
 *
 * @param root the directory with {@code etc} and {@code proc}
 */
public record MountTable(Path root) {
  /** How {@code fstab(5)} writes a space or a tab in a path. */
  private static final Pattern OCTAL_ESCAPE = Pattern.compile("\\\\([0-7]{3})");

  /**
   * Names the volume above a directory that is not mounted, if there is one. Blocks while a network
   * mount is unresponsive.
   *
   * @param directory an absolute path, which need not exist
   */
  public Optional<String> describeMissingMount(Path directory) throws IOException {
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

  /** Returns an absolute path if it exists, or else its nearest ancestor that does. */
  public static Path existingPartOf(Path path) {
    Path parent = path.getParent();
    return parent == null || Files.exists(path) ? path : existingPartOf(parent);
  }
}
