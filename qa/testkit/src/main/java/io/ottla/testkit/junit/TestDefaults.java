package io.ottla.testkit.junit;

import io.ottla.testkit.HangTimeout;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/** Sets the timeouts of Awaitility and JUnit, and the number of carrier threads, for a test JVM. */
public final class TestDefaults implements LauncherSessionListener {
  /** A test may wait several times, so its limit is a multiple of {@link HangTimeout}. */
  private static final int WAITS_PER_TEST = 5;

  /** The same as in a server; see {@code io.ottla.server.Main}. */
  private static final int CARRIERS_PER_PROCESSOR = 2;

  private static final Duration FIRST_POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration MAX_POLL_INTERVAL = Duration.ofMillis(100);

  /** Called by JUnit. */
  public TestDefaults() {}

  @Override
  public void launcherSessionOpened(LauncherSession session) {
    Awaitility.setDefaultTimeout(HangTimeout.DURATION);
    Awaitility.setDefaultPollInterval(TestDefaults::pollInterval);
    setIfAbsent(
        "junit.jupiter.execution.timeout.default", WAITS_PER_TEST * HangTimeout.SECONDS + " s");
    setIfAbsent(
        "jdk.virtualThreadScheduler.parallelism",
        Integer.toString(CARRIERS_PER_PROCESSOR * Runtime.getRuntime().availableProcessors()));
    // A server recovers from a missed wakeup after a minute. In a test, it must cause a failure.
    setIfAbsent("ottla.idle.sleep.seconds", "3600");
    setIfAbsent("ottla.fetch.wait.seconds", "3600");
  }

  private static Duration pollInterval(int pollCount, Duration previous) {
    Duration next = pollCount <= 1 ? FIRST_POLL_INTERVAL : previous.multipliedBy(2);
    return next.compareTo(MAX_POLL_INTERVAL) < 0 ? next : MAX_POLL_INTERVAL;
  }

  private static void setIfAbsent(String property, String value) {
    System.getProperties().putIfAbsent(property, value);
  }
}
