package io.ottla.benchmarks.race;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A Java program that runs in a separate process.
 *
 * @param classPath the class path, in {@code -cp} syntax
 * @param mainClass the fully qualified name of the main class
 * @param jvmOptions the JVM options
 */
record JavaProgram(String classPath, String mainClass, List<String> jvmOptions) {
  /** The JVM options that the Kafka launch scripts set, except for the heap size. */
  private static final List<String> KAFKA_JVM_OPTIONS =
      List.of(
          "-server",
          "-XX:+UseG1GC",
          "-XX:MaxGCPauseMillis=20",
          "-XX:InitiatingHeapOccupancyPercent=35",
          "-XX:+ExplicitGCInvokesConcurrent",
          "-Djava.awt.headless=true");

  /**
   * The result of a program that has exited.
   *
   * @param output stdout and stderr, merged
   * @param cpuTime CPU time of all threads, sampled at the last line of output
   */
  record ProgramResult(String output, Duration cpuTime) {}

  /** Returns a Kafka program with the JVM options of the Kafka launch scripts. */
  static JavaProgram ofKafka(Path jars, String mainClass, String... heapOptions) {
    List<String> options = new ArrayList<>(List.of(heapOptions));
    options.addAll(KAFKA_JVM_OPTIONS);
    return new JavaProgram(jars + "/*", mainClass, options);
  }

  /** Returns a copy tuned for short runs, with only the C1 compiler and the serial collector. */
  JavaProgram withFastStartup() {
    List<String> options = new ArrayList<>(jvmOptions);
    options.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-UseG1GC", "-XX:+UseSerialGC"));
    return new JavaProgram(classPath, mainClass, options);
  }

  /** Starts the program and appends its output to {@code log}. */
  Process start(Path log, List<String> arguments) throws IOException {
    Process process =
        processBuilder(arguments)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return process;
  }

  /** Runs the program to completion. */
  ProgramResult run(Duration timeout, List<String> arguments)
      throws IOException, InterruptedException {
    return run(timeout, arguments, line -> {});
  }

  /**
   * Runs the program to completion.
   *
   * @param timeout maximum run time
   * @param onLine called on a separate thread for each line of output as it is printed
   * @throws IOException if the program times out or exits with a non-zero status
   */
  ProgramResult run(Duration timeout, List<String> arguments, Consumer<String> onLine)
      throws IOException, InterruptedException {
    Process process = processBuilder(arguments).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    StringBuilder output = new StringBuilder();
    Duration[] cpuTime = {Duration.ZERO};
    Thread reader =
        Thread.ofVirtual()
            .start(
                () -> {
                  try (BufferedReader lines =
                      new BufferedReader(
                          new InputStreamReader(
                              process.getInputStream(), StandardCharsets.UTF_8))) {
                    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                      onLine.accept(line);
                      output.append(line).append('\n');
                      cpuTime[0] = process.info().totalCpuDuration().orElse(cpuTime[0]);
                    }
                  } catch (IOException e) {
                    output.append(e).append('\n');
                  }
                });
    boolean exited = process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    if (!exited) {
      // This also closes stdout, which discards any unread output.
      process.destroyForcibly().waitFor();
    }
    reader.join();
    if (!exited || process.exitValue() != 0) {
      String reason =
          exited ? "exit code " + process.exitValue() : "still running after " + timeout;
      throw new IOException(mainClass + " " + arguments + ": " + reason + "\n" + output);
    }
    return new ProgramResult(output.toString(), cpuTime[0]);
  }

  private ProcessBuilder processBuilder(List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(jvmOptions);
    command.addAll(List.of("-cp", classPath, mainClass));
    command.addAll(arguments);
    return new ProcessBuilder(command).redirectErrorStream(true);
  }
}
