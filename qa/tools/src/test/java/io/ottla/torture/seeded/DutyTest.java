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
 * Runs one test of the server in a process of its own, which may be given a bug.
 *
 * @param checkout the project's root, with the server's tests compiled
 * @param test the test's class and method, with a {@code #} between them
 */
record DutyTest(Path checkout, String test) {
  private static final int PASSED = 0;
  private static final int FAILED = 1;
  private static final int NOT_RUN = 2;

  /** How the test ended, and what it printed. */
  record Ended(boolean hasPassed, String printed) {}

  /**
   * Runs the test.
   *
   * @param bug the bug that its process gets, if any
   * @throws IOException if the test was not run
   */
  Ended run(Optional<SeededBug> bug) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "--sun-misc-unsafe-memory-access=allow",
            "--enable-native-access=ALL-UNNAMED",
            "-XX:+EnableDynamicAgentLoading",
            "-XX:TieredStopAtLevel=1",
            "-Xmx512m"));
    command.addAll(List.of("-cp", classPath(), DutyTest.class.getName(), test));
    bug.ifPresent(put -> command.add(put.name()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int code = process.waitFor();
    if (code != PASSED && code != FAILED) {
      throw new IOException(test + " was not run: " + printed);
    }
    return new Ended(code == PASSED, printed);
  }

  private String classPath() {
    return checkout.resolve("server/target/test-classes")
        + File.pathSeparator
        + System.getProperty("java.class.path");
  }

  /**
   * Runs the test that the first argument names, with the bug that the second one names. The exit
   * code says how the test ended.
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
    boolean isRun = listener.getSummary().getTestsStartedCount() == 1;
    boolean hasPassed = listener.getSummary().getTestsSucceededCount() == 1;
    System.exit(isRun ? (hasPassed ? PASSED : FAILED) : NOT_RUN);
  }
}
