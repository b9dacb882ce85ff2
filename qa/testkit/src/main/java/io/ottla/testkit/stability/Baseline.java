package io.ottla.testkit.stability;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The stable surface of the latest final release. The file's first line is {@code Ottla VERSION},
 * and the others are the lines of a {@link Surface}. Before the first release, the version is
 * {@code unreleased}, and the file promises nothing. Immutable.
 *
 * <p>An incompatible change needs a new major version, and an upgrade step in the changelog's
 * sections after that release. A step ends with {@code <!-- covers: PREFIX -->} for the lines that
 * it is about. A line {@code compatible: CHANGE} exempts a change that is wrongly reported as
 * incompatible.
 */
public record Baseline(Path file, Path changelog) {
  static final String EXEMPTION = "compatible: ";
  private static final String HEADER = "Ottla ";
  private static final Pattern STEPS = Pattern.compile("(?ms)^### Upgrade steps$(.*?)(?=^#|\\z)");
  private static final Pattern COVERS = Pattern.compile("(?<=\\S)\\s*<!-- covers: (\\S.*?) -->");

  /** Returns the version whose surface this is. */
  String release() throws IOException {
    return Files.readAllLines(file).getFirst().substring(HEADER.length());
  }

  /** Returns the changes that this version must not make; empty if there are none. */
  public List<String> incompatibleChanges(String version, Surface surface) throws IOException {
    String release = release();
    if (release.equals(Releases.UNRELEASED)) {
      return List.of();
    }
    List<String> lines = Files.readAllLines(file);
    List<String> promises =
        lines.stream().skip(1).filter(line -> !line.startsWith(EXEMPTION)).toList();
    List<String> covered = major(version) > major(release) ? coveredSince(release) : List.of();
    return surface.breakingChangesSince(promises).stream()
        .filter(change -> covered.stream().noneMatch(change.split(": ", 2)[1]::startsWith))
        .filter(change -> !lines.contains(EXEMPTION + change))
        .toList();
  }

  /** Returns the prefixes that the upgrade steps after a release cover. */
  private List<String> coveredSince(String release) throws IOException {
    String later =
        Files.readString(changelog).split("(?m)^## " + Pattern.quote(release) + "( |$)", 2)[0];
    return STEPS
        .matcher(later)
        .results()
        .flatMap(steps -> COVERS.matcher(steps.group(1)).results())
        .map(marker -> marker.group(1))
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
