package io.ottla.torture.seeded;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import net.bytebuddy.agent.ByteBuddyAgent;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * Runs one server test in a separate JVM, optionally with a seeded bug.
 *
 * @param projectRoot root directory of the project; the server's tests must be compiled
 * @param test the test, as {@code fully.qualified.Class#method}
 */
record ForkedTestRunner(Path projectRoot, String test) {
  private static final int PASSED = 0;
  private static final int FAILED = 1;
  private static final int NOT_RUN = 2;

  /** Shorter than the default, because some bugs are detected by a wait that never ends. */
  private static final int HANG_SECONDS = 30;

  /** The outcome and output of the test. */
  record Result(boolean passed, String output) {}

  /**
   * Runs the test and waits for it to finish.
   *
   * @param bug the bug to seed into the forked JVM, if any
   * @throws IOException if the test was not run
   */
  Result run(Optional<SeededBug> bug) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "--sun-misc-unsafe-memory-access=allow",
            "--enable-native-access=ALL-UNNAMED",
            "-XX:+EnableDynamicAgentLoading",
            "-XX:TieredStopAtLevel=1",
            "-Dottla.hang.seconds=" + HANG_SECONDS,
            "-Xmx512m"));
    command.addAll(List.of("-cp", classPath(), ForkedTestRunner.class.getName(), test));
    bug.ifPresent(seededBug -> command.add(seededBug.name()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int exitCode = process.waitFor();
    if (exitCode != PASSED && exitCode != FAILED) {
      throw new IOException(test + " was not run: " + output);
    }
    return new Result(exitCode == PASSED, output);
  }

  private String classPath() {
    return projectRoot.resolve("server/target/test-classes")
        + File.pathSeparator
        + System.getProperty("java.class.path");
  }

  /**
   * Runs the test named by the first argument, with the bug named by the optional second argument.
   * Exits with 0 if the test passed, 1 if it failed, and 2 if it was not run.
   */
  public static void main(String[] arguments) {
    if (arguments.length > 1) {
      BugAgent.install(SeededBug.valueOf(arguments[1]), ByteBuddyAgent.install());
    }
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(selectMethod(arguments[0])).build(),
            listener);
    listener
        .getSummary()
        .printFailuresTo(new PrintWriter(System.out, true, StandardCharsets.UTF_8));
    boolean wasRun = listener.getSummary().getTestsStartedCount() == 1;
    boolean passed = listener.getSummary().getTestsSucceededCount() == 1;
    System.exit(wasRun ? (passed ? PASSED : FAILED) : NOT_RUN);
  }
}
