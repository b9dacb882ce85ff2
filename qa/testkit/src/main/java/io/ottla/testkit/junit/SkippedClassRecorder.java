package io.ottla.testkit.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Records each class whose {@code @BeforeAll} method fails an assumption, because Maven's reports
 * omit its tests. The file {@code target/skipped-classes/CLASS} contains the reason, and the
 * build's summary reads it. Thread-safe.
 */
public final class SkippedClassRecorder implements TestExecutionListener {
  private final Path directory;

  /** Called by JUnit. */
  public SkippedClassRecorder() {
    this(Path.of("target", "skipped-classes"));
  }

  SkippedClassRecorder(Path directory) {
    this.directory = directory;
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (result.getStatus() == TestExecutionResult.Status.ABORTED
        && test.getSource().orElse(null) instanceof ClassSource source) {
      try {
        Files.writeString(
            Files.createDirectories(directory).resolve(source.getJavaClass().getSimpleName()),
            result.getThrowable().map(Throwable::toString).orElse(""));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
