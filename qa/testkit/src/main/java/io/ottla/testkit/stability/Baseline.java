package io.ottla.testkit.stability;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The stable surface of the latest final release. The file's first line is {@code Ottla VERSION},
 * and the others are the lines of a {@link Surface}. Immutable.
 *
 * @param file the committed baseline, which is empty and has version 0.0.0 until the first release
 * @param proposal where a new baseline is written, for a maintainer to review and copy
 */
public record Baseline(Path file, Path proposal) {
  private static final String HEADER = "Ottla ";

  /**
   * Returns the reasons why this surface cannot be released as this version; empty if there are
   * none. If a final version lacks only its own baseline, this writes the proposal.
   */
  public List<String> check(String version, Surface surface) throws IOException {
    List<String> lines = Files.readAllLines(file);
    String released = lines.getFirst().substring(HEADER.length());
    List<String> changes =
        major(version) > major(released)
            ? List.of()
            : surface.breakingChangesSince(lines.subList(1, lines.size()));
    if (!changes.isEmpty() || version.equals(released) || version.contains("-")) {
      return changes;
    }
    Files.createDirectories(proposal.getParent());
    Files.write(
        proposal, Stream.concat(Stream.of(HEADER + version), surface.lines().stream()).toList());
    return List.of(
        "%s has no baseline. Review it, then: cp %s %s".formatted(version, proposal, file));
  }

  private static int major(String version) {
    return Integer.parseInt(version.substring(0, version.indexOf('.')));
  }
}
