package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the repository contains no machine-specific paths or settings. */
class PortabilityTest {
  /** Matches machine-specific absolute paths, such as a home directory or a checkout. */
  private static final Pattern MACHINE_PATH =
      Pattern.compile("(?<![A-Za-z0-9._$~}/-])/(work|root|home/[a-z]+|Users/[a-z]+|farm)/");

  /** Matches package registry settings, which belong in the local machine's configuration. */
  private static final Pattern REGISTRY =
      Pattern.compile(
          "<(repositories|pluginRepositories|mirrors|distributionManagement)>"
              + "|index-url|registry\\s*=\\s*http");

  @Test
  void noFileContainsMachineSpecificPath() throws IOException {
    SourceTree tree = SourceTree.read();

    assertThat(matchingLines(tree, MACHINE_PATH))
        .as("lines with a machine-specific path: use a relative path or resolve it at run time")
        .isEmpty();
  }

  @Test
  void noFileConfiguresPackageRegistry() throws IOException {
    SourceTree tree = SourceTree.read();

    assertThat(matchingLines(tree, REGISTRY))
        .as("lines that configure a package registry: move them to the machine's local settings")
        .isEmpty();
  }

  private static List<String> matchingLines(SourceTree tree, Pattern pattern) {
    return tree.files().stream()
        .filter(file -> !file.endsWith("PortabilityTest.java"))
        .flatMap(file -> matchingLines(tree, file, pattern))
        .toList();
  }

  private static Stream<String> matchingLines(SourceTree tree, Path file, Pattern pattern) {
    return tree.text(file).stream()
        .flatMap(String::lines)
        .filter(line -> pattern.matcher(line).find())
        .map(line -> file + ": " + line.strip());
  }
}
