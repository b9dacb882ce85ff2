package io.ottla.testkit.stability;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The final releases of a checkout, and the files that record their promises. A release is a
 * heading of the changelog, so no Git tag is needed. Immutable.
 */
public record Releases(Path root) {
  /** Replaces the version in the files that a release candidate writes. */
  static final String UNRELEASED = "unreleased";

  private static final Pattern HEADING = Pattern.compile("(?m)^## (\\d+\\.\\d+\\.\\d+)( |$)");

  /** Returns those of the checkout that contains the working directory. */
  public static Releases ofCheckout() {
    for (Path root = Path.of("").toAbsolutePath(); root != null; root = root.getParent()) {
      if (Files.exists(root.resolve("CHANGELOG.md"))) {
        return new Releases(root);
      }
    }
    throw new IllegalStateException("the working directory is not in a checkout");
  }

  /** Returns the final versions that a changelog lists, newest first. */
  static List<String> listedIn(String changelog) {
    return HEADING.matcher(changelog).results().map(heading -> heading.group(1)).toList();
  }

  static boolean isFinal(String version) {
    return !version.contains("-");
  }

  /** Returns the version in the root pom. */
  public String version() throws IOException {
    return Files.readString(root.resolve("pom.xml")).split("</?version>", 3)[1];
  }

  public Baseline baseline() {
    return new Baseline(root.resolve("qa/stable-surface.txt"), root.resolve("CHANGELOG.md"));
  }

  /** Returns the ZIP file with the data directory and the bucket that a release has written. */
  Path goldenData(String release) {
    return root.resolve("qa/testkit/golden/releases/" + release + ".zip");
  }

  /** Returns those files of all releases, and that of the candidates since the latest one. */
  public List<Path> goldenData() throws IOException {
    try (Stream<Path> files = Files.list(goldenData(UNRELEASED).getParent())) {
      return files.filter(file -> file.toString().endsWith(".zip")).sorted().toList();
    }
  }

  /**
   * Stores a ZIP file as the golden data of the present version, in place of that of a candidate.
   *
   * @throws IllegalStateException if the version is final, and already has golden data
   */
  public void renewGoldenData(Path zip) throws IOException {
    String version = version();
    if (Files.exists(goldenData(version))) {
      throw new IllegalStateException("the golden data of " + version + " is frozen");
    }
    Files.deleteIfExists(goldenData(UNRELEASED));
    Files.copy(zip, goldenData(isFinal(version) ? version : UNRELEASED));
  }
}
