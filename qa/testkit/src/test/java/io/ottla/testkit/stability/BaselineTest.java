package io.ottla.testkit.stability;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BaselineTest {
  private final Baseline baseline;

  BaselineTest(@TempDir Path directory) throws IOException {
    baseline =
        new Baseline(
            Files.writeString(directory.resolve("baseline"), "Ottla unreleased\n"),
            Files.createFile(directory.resolve("changelog")));
  }

  @Test
  void candidatesOfTheFirstReleasePromiseNothing() throws IOException {
    baseline.renew("1.0.0-rc.1", surface("a"));

    assertThat(baseline.incompatibleChanges("1.0.0-rc.1", surface("b"))).isEmpty();
    baseline.renew("1.0.0", surface("b"));
    assertThat(baseline.file()).hasContent("Ottla 1.0.0\nb");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.0.0", "1.0.1", "1.1.0-rc.1", "1.1.0", "2.0.0"})
  void incompatibleChangeFailsAndCannotBecomeTheBaseline(String version) throws IOException {
    baseline.renew("1.0.0", surface("a", "b"));

    assertThat(baseline.incompatibleChanges(version, surface("a")))
        .singleElement()
        .asString()
        .endsWith(": b");
    assertThatIllegalStateException().isThrownBy(() -> baseline.renew(version, surface("a")));
    assertThat(baseline.file()).hasContent("Ottla 1.0.0\na\nb");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.0.0", "1.1.0-rc.1"})
  void additionIsFrozenOnlyByTheNextFinalRelease(String version) throws IOException {
    baseline.renew("1.0.0", surface("a"));

    assertThat(baseline.incompatibleChanges(version, surface("a", "b"))).isEmpty();
    assertThatIllegalStateException().isThrownBy(() -> baseline.renew(version, surface("a", "b")));
    baseline.renew("1.1.0", surface("a", "d"));
    assertThat(baseline.file()).hasContent("Ottla 1.1.0\na\nd");
  }

  @Test
  void exemptionCoversOnlyItsOwnChange() throws IOException {
    baseline.renew("1.0.0", surface("a", "b"));
    String change = baseline.incompatibleChanges("1.0.0", surface("a")).getFirst();

    Files.writeString(baseline.file(), "compatible: " + change, APPEND);

    assertThat(baseline.incompatibleChanges("1.0.0", surface()))
        .singleElement()
        .asString()
        .endsWith(": a");
  }

  @Test
  void majorReleaseMayChangeOnlyWhatItsOwnUpgradeStepsCover() throws IOException {
    baseline.renew("1.0.0", surface("a", "a.field", "b", "c", "d"));
    Files.writeString(
        baseline.changelog(),
        """
        ## Unreleased
        ### Upgrade steps
        - Use e instead of a. <!-- covers: a -->
        ### Fixed
        - This is no upgrade step. <!-- covers: b -->
        ## 1.0.0
        ### Upgrade steps
        - This one is older than the baseline. <!-- covers: c -->
        """);

    assertThat(baseline.incompatibleChanges("2.0.0-rc.1", surface("e")))
        .map(change -> change.split(": ", 2)[1])
        .containsExactly("b", "c", "d");
    assertThat(baseline.incompatibleChanges("1.1.0", surface("b", "c", "d"))).hasSize(2);
    baseline.renew("2.0.0", surface("b", "c", "d"));
    assertThat(baseline.file()).hasContent("Ottla 2.0.0\nb\nc\nd");
  }

  private static Surface surface(String... stableSubjects) {
    Surface surface = new Surface();
    for (String subject : stableSubjects) {
      surface.declare(subject, "stable");
    }
    return surface;
  }
}
