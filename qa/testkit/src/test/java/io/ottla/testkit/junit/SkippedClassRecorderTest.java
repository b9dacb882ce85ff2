package io.ottla.testkit.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

class SkippedClassRecorderTest {
  @Test
  void recordsASkippedClassButNotASkippedMethod(@TempDir Path directory) {
    LauncherConfig withoutListeners =
        LauncherConfig.builder()
            .enableTestExecutionListenerAutoRegistration(false)
            .enableLauncherSessionListenerAutoRegistration(false)
            .build();

    LauncherFactory.create(withoutListeners)
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(SkippedClass.class), selectClass(SkippedMethod.class))
                .build(),
            new SkippedClassRecorder(directory));

    assertThat(directory.toFile().list()).containsExactly("SkippedClass");
    assertThat(directory.resolve("SkippedClass")).content().contains("no browser");
  }

  static class SkippedClass {
    @BeforeAll
    static void requireBrowser() {
      abort("no browser");
    }

    @Test
    void neverRuns() {
      throw new AssertionError("the class was not skipped");
    }
  }

  static class SkippedMethod {
    @Test
    void requiresBrowser() {
      abort("no browser");
    }
  }
}
