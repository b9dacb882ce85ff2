package io.ottla.testkit.stability;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The stable surface of the latest final release. The file's first line is {@code Ottla VERSION},
 * and the others are the lines of a {@link Surface}. Before the first release, the version is
 * {@code unreleased}, and the file promises nothing. Immutable.
 *
 * <p>A line {@code compatible: CHANGE} exempts a change that is wrongly reported as incompatible.
 */
public record Baseline(Path file) {
  static final String EXEMPTION = "compatible: ";
  private static final String HEADER = "Ottla ";

  /** Returns the version whose surface this is. */
  String release() throws IOException {
    return Files.readAllLines(file).getFirst().substring(HEADER.length());
  }

  /** Returns the changes that this version must not make; empty if there are none. */
  public List<String> incompatibleChanges(String version, Surface surface) throws IOException {
    String release = release();
    if (release.equals(Releases.UNRELEASED) || major(version) > major(release)) {
      return List.of();
    }
    List<String> lines = Files.readAllLines(file);
    List<String> promises =
        lines.stream().skip(1).filter(line -> !line.startsWith(EXEMPTION)).toList();
    return surface.breakingChangesSince(promises).stream()
        .filter(change -> !lines.contains(EXEMPTION + change))
        .toList();
  }

  /**
   * Replaces the baseline with this surface.
   *
   * @throws IllegalStateException if the baseline is that of a release, unless this is another
   *     final version without incompatible changes
   */
  public void renew(String version, Surface surface) throws IOException {
    String release = release();
    if (!release.equals(Releases.UNRELEASED)
        && (version.equals(release) || !Releases.isFinal(version))) {
      throw new IllegalStateException(
          "the baseline of " + release + " is frozen until the next final release");
    }
    List<String> changes = incompatibleChanges(version, surface);
    if (!changes.isEmpty()) {
      throw new IllegalStateException("incompatible with " + release + ": " + changes);
    }
    String header = HEADER + (Releases.isFinal(version) ? version : Releases.UNRELEASED);
    Files.write(file, Stream.concat(Stream.of(header), surface.lines().stream()).toList());
  }

  private static int major(String version) {
    return Integer.parseInt(version.substring(0, version.indexOf('.')));
  }
}
