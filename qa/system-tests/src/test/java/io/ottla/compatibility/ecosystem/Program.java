package io.ottla.compatibility.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.compatibility.ReferenceClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;
import org.awaitility.core.ThrowingRunnable;

/** A third-party program that runs in the background and writes to a log file. Not thread-safe. */
final class Program implements AutoCloseable {
  /** The longest time that a test waits for anything. */
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final int REPORTED_LOG_LINES = 20;

  private final Process process;
  private final Path log;

  private Program(Process process, Path log) {
    this.process = process;
    this.log = log;
  }

  /** Starts a command. Its output goes to {@code output.log} in the given directory. */
  static Program start(Path directory, ReferenceClient command, String... arguments)
      throws IOException {
    Path log = directory.resolve("output.log");
    return new Program(command.startWithLog(log, arguments), log);
  }

  /**
   * Compiles and starts an application from this module's {@code ecosystem} directory.
   *
   * @param directory its working directory
   * @param profile the profile of {@code ecosystem/pom.xml} that has its dependencies
   * @param settings the content of {@code application.properties} in its working directory
   */
  static Program startApplication(Path directory, String profile, String mainClass, String settings)
      throws IOException, InterruptedException {
    Files.writeString(directory.resolve("application.properties"), settings);
    compile(directory, profile, mainClass);
    return start(directory, java(directory, profile, mainClass));
  }

  /** Compiles a class from this module's {@code ecosystem} directory into a working directory. */
  static void compile(Path directory, String profile, String className)
      throws IOException, InterruptedException {
    // Flink inspects the class files of a job, and cannot read those of the latest Java.
    new ReferenceClient(
            "javac", List.of(jdkTool("javac"), "-J-XX:TieredStopAtLevel=1", "--release=17"))
        .run(
            "-cp",
            jars(profile) + "/*",
            "-d",
            directory.toString(),
            "ecosystem/" + className + ".java");
  }

  /** Returns the command that runs a class in a working directory, with the jars of a profile. */
  static ReferenceClient java(Path directory, String profile, String mainClass) {
    return new ReferenceClient(
        mainClass,
        List.of(
            "env",
            "--chdir=" + directory,
            jdkTool("java"),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Djava.io.tmpdir=" + directory,
            "-Dorg.slf4j.simpleLogger.showDateTime=true",
            "-cp",
            jars(profile) + "/*:.",
            mainClass));
  }

  /** Returns the directory with the jars of a profile of {@code ecosystem/pom.xml}. */
  static Path jars(String profile) {
    Path directory = Deployment.ROOT.resolve("target/ecosystem").resolve(profile);
    assertThat(directory).as("jars that qa/checks/ecosystem installs").isDirectory();
    return directory;
  }

  private static String jdkTool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", name).toString();
  }

  /**
   * Waits until an assertion passes without an exception.
   *
   * @throws AssertionError with the end of the log, on timeout or if the program exits
   */
  void await(ThrowingRunnable assertion) throws IOException {
    try {
      Awaitility.await()
          .atMost(TIMEOUT)
          .pollDelay(Duration.ZERO)
          .pollInterval(POLL_INTERVAL)
          .failFast("the program exited", () -> !process.isAlive())
          .ignoreExceptions()
          .untilAsserted(assertion);
    } catch (ConditionTimeoutException | TerminalFailureException e) {
      List<String> lines = logLines();
      List<String> tail =
          lines.subList(Math.max(0, lines.size() - REPORTED_LOG_LINES), lines.size());
      throw new AssertionError(
          "%s%n%s ends with:%n%s".formatted(e.getMessage(), log, String.join("\n", tail)), e);
    }
  }

  List<String> logLines() throws IOException {
    return Files.readAllLines(log, StandardCharsets.ISO_8859_1);
  }

  /** Sends SIGTERM and waits for the program to exit. Kills it and fails if it does not. */
  @Override
  public void close() {
    process.destroy();
    try {
      Awaitility.await("the exit of the program that writes " + log)
          .atMost(TIMEOUT)
          .until(() -> !process.isAlive());
    } finally {
      process.destroyForcibly();
    }
  }
}
