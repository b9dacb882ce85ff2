package io.ottla.testkit.junit;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Prints the progress of a test run every 15 seconds, and each failure when it happens. Maven sets
 * {@code ottla.module} to turn it on. Thread-safe.
 */
public final class ProgressReporter implements TestExecutionListener {
  private static final Duration INTERVAL = Duration.ofSeconds(15);

  private final String module = System.getProperty("ottla.module", "");

  /** The process's own stream, because Maven redirects {@code System.err} to a file. */
  private final PrintStream terminal =
      new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);

  private final Set<String> running = new ConcurrentSkipListSet<>();
  private final AtomicInteger finished = new AtomicInteger();
  private final AtomicLong total = new AtomicLong();
  private volatile boolean hasStarted;

  /** Called by JUnit. */
  public ProgressReporter() {}

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    total.addAndGet(plan.countTestIdentifiers(ProgressReporter::isClass));
    if (!module.isEmpty() && !hasStarted) {
      hasStarted = true;
      Thread.ofPlatform().daemon().name("test-progress").start(this::reportPeriodically);
    }
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (isClass(test)) {
      running.add(nameOf(test));
    }
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    if (isClass(test)) {
      finished.incrementAndGet();
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (isClass(test)) {
      running.remove(nameOf(test));
      finished.incrementAndGet();
    }
    if (hasStarted && result.getStatus() == TestExecutionResult.Status.FAILED) {
      print("FAILED " + nameOf(test));
    }
  }

  private void reportPeriodically() {
    try {
      while (true) {
        Thread.sleep(INTERVAL);
        print(finished + " of " + total + " test classes done; running " + running);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void print(String message) {
    terminal.println("[TEST] " + module + ": " + message);
  }

  private static boolean isClass(TestIdentifier test) {
    return test.getSource().orElse(null) instanceof ClassSource;
  }

  private static String nameOf(TestIdentifier test) {
    return switch (test.getSource().orElse(null)) {
      case ClassSource source -> source.getJavaClass().getSimpleName();
      case MethodSource source ->
          source.getJavaClass().getSimpleName() + "." + source.getMethodName();
      case null, default -> test.getDisplayName();
    };
  }
}
