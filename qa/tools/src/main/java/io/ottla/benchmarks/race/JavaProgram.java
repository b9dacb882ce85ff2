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
 * A Java program that runs as a process of its own.
 *
 * @param classPath the class path, as Java's command line takes it
 * @param mainClass the name of the main class
 * @param jvmOptions the options for Java's command line
 */
record JavaProgram(String classPath, String mainClass, List<String> jvmOptions) {
  /** What Kafka's own scripts pass to Java, besides the size of the heap. */
  private static final List<String> KAFKAS_OPTIONS =
      List.of(
          "-server",
          "-XX:+UseG1GC",
          "-XX:MaxGCPauseMillis=20",
          "-XX:InitiatingHeapOccupancyPercent=35",
          "-XX:+ExplicitGCInvokesConcurrent",
          "-Djava.awt.headless=true");

  /**
   * What a program printed, and the processor time that it took.
   *
   * @param output both streams
   * @param cpu the time of all its threads, up to its last line
   */
  record Ended(String output, Duration cpu) {}

  /** Returns a program of Kafka's with the options that Kafka's scripts give it. */
  static JavaProgram ofKafka(Path jars, String mainClass, String... heap) {
    List<String> options = new ArrayList<>(List.of(heap));
    options.addAll(KAFKAS_OPTIONS);
    return new JavaProgram(jars + "/*", mainClass, options);
  }

  /** Returns the same program compiled little, for one that is over in no time. */
  JavaProgram brief() {
    List<String> options = new ArrayList<>(jvmOptions);
    options.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:-UseG1GC", "-XX:+UseSerialGC"));
    return new JavaProgram(classPath, mainClass, options);
  }

  /** Starts the program. Its output goes to the file. */
  Process start(Path log, List<String> arguments) throws IOException {
    Process process =
        command(arguments).redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile())).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return process;
  }

  /** Runs the program to its end. */
  Ended run(Duration limit, List<String> arguments) throws IOException, InterruptedException {
    return run(limit, arguments, line -> {});
  }

  /**
   * Runs the program to its end.
   *
   * @param limit the longest time that it may take
   * @param onLine is told each line as soon as it was printed, on a thread of its own
   * @throws IOException if it takes longer, or ends with another exit code than 0
   */
  Ended run(Duration limit, List<String> arguments, Consumer<String> onLine)
      throws IOException, InterruptedException {
    Process process = command(arguments).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    StringBuilder output = new StringBuilder();
    Duration[] cpu = {Duration.ZERO};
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
                      cpu[0] = process.info().totalCpuDuration().orElse(cpu[0]);
                    }
                  } catch (IOException e) {
                    output.append(e).append('\n');
                  }
                });
    boolean ended = process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    process.destroyForcibly().waitFor();
    reader.join();
    if (!ended || process.exitValue() != 0) {
      String how = ended ? "exit code " + process.exitValue() : "still running after " + limit;
      throw new IOException(mainClass + " " + arguments + ": " + how + "\n" + output);
    }
    return new Ended(output.toString(), cpu[0]);
  }

  private ProcessBuilder command(List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(jvmOptions);
    command.addAll(List.of("-cp", classPath, mainClass));
    command.addAll(arguments);
    return new ProcessBuilder(command).redirectErrorStream(true);
  }
}
