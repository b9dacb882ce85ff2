package io.ottla.testkit.stability;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BaselineTest {
  private final Baseline baseline;

  BaselineTest(@TempDir Path directory) throws IOException {
    baseline = new Baseline(directory.resolve("baseline"), directory.resolve("target/proposal"));
    Files.writeString(baseline.file(), "Ottla 0.0.0\n");
  }

  @Test
  void candidatesOfTheFirstReleaseNeedNoBaseline() throws IOException {
    assertThat(baseline.check("1.0.0-rc.4", surface("a"))).isEmpty();
    assertThat(baseline.proposal()).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.0.0", "1.0.1", "1.1.0-rc.1", "1.1.0"})
  void incompatibleChangeFailsAndProposesNoBaseline(String version) throws IOException {
    release("1.0.0", surface("a", "b"));

    assertThat(baseline.check(version, surface("a"))).singleElement().asString().endsWith(": b");
    assertThat(baseline.proposal()).doesNotExist();
  }

  @Test
  void additionIsFrozenOnlyByTheNextFinalRelease() throws IOException {
    release("1.0.0", surface("a"));

    assertThat(baseline.check("1.0.0", surface("a", "b"))).isEmpty();
    assertThat(baseline.check("1.1.0-rc.1", surface("a", "c"))).isEmpty();
    release("1.1.0", surface("a", "d"));
    assertThat(baseline.check("1.1.0", surface("a"))).singleElement().asString().endsWith(": d");
  }

  @Test
  void majorReleaseMayChangeAnything() throws IOException {
    release("1.0.0", surface("a"));

    assertThat(baseline.check("2.0.0-rc.1", surface("b"))).isEmpty();
    release("2.0.0", surface("b"));
  }

  /** Follows the release procedure: the check fails until its proposal is copied. */
  private void release(String version, Surface surface) throws IOException {
    assertThat(baseline.check(version, surface)).singleElement().asString().contains("cp ");
    Files.move(baseline.proposal(), baseline.file(), StandardCopyOption.REPLACE_EXISTING);
    assertThat(baseline.check(version, surface)).isEmpty();
  }

  private static Surface surface(String... stableSubjects) {
    Surface surface = new Surface();
    for (String subject : stableSubjects) {
      surface.declare(subject, "stable");
    }
    return surface;
  }
}
