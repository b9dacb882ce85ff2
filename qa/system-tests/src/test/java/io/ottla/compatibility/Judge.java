package io.ottla.compatibility;

import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A client program of somebody else's, which runs as a process. Immutable.
 *
 * @param name the client's name in the names of tests
 * @param command the beginning of its command line
 */
record Judge(String name, List<String> command) {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  /** Where {@code .ci/clients} puts the programs, seen from this module. */
  private static final Path TARGET = Path.of("../../target").toAbsolutePath().normalize();

  /** The clients that {@code .ci/clients} could not install. */
  private static final List<String> ABSENT =
      List.of(System.getProperty("ottla.absent", "").split(",", -1));

  private static final Path NODE = TARGET.resolve("kafka-node/node_modules");

  /** Returns a Python program of this module. Debian's own Python has Debian's clients. */
  static Judge python(String program) {
    return new Judge(program, List.of("/usr/bin/python3", script(program + ".py")));
  }

  /** Returns this module's program for librdkafka, run by a current release of confluent-kafka. */
  static Judge confluentKafka() {
    return new Judge(
        "confluent_kafka",
        List.of(TARGET.resolve("kafka-conda/bin/python").toString(), script("librdkafka.py")));
  }

  /** Returns a program of this module for Node. */
  static Judge node(String program) {
    return new Judge(
        program,
        List.of("env", "NODE_PATH=" + NODE, NODE + "/node/bin/node", script(program + ".js")));
  }

  private static String script(String name) {
    return Path.of("clients", name).toAbsolutePath().toString();
  }

  /**
   * Returns a program of a Kafka release, by the name of its class in the tools' package.
   *
   * @param release one of the directories of jars that {@code .ci/clients} makes
   */
  static Judge kafkaTool(String release, String tool) {
    return kafkaClass(release, "org.apache.kafka.tools." + tool);
  }

  /** Returns a program of a Kafka release, by the name of its class. */
  static Judge kafkaClass(String release, String program) {
    String jars = "kafka-" + release;
    // The oldest one is there without the libraries that it needs.
    return release.equals("2.1.1") ? java(program, jars, "kafka-4.0.2") : java(program, jars);
  }

  /** Returns a worker of Kafka Connect, by the name of its class. */
  static Judge kafkaConnect(String worker) {
    return kafkaClass("4.3.1", "org.apache.kafka.connect.cli." + worker);
  }

  /** Returns the directory of the connectors that workers may load. */
  static Path connectors() {
    return TARGET.resolve("kafka-connectors");
  }

  /** Returns a Java program of this module that uses Kafka Streams. */
  static Judge kafkaStreams(String program) {
    return java(script(program + ".java"), "kafka-streams", "kafka-4.4.0");
  }

  private static Judge java(String program, String... directories) {
    String classPath =
        Stream.of(directories)
            .map(directory -> TARGET.resolve(directory) + "/*")
            .collect(Collectors.joining(File.pathSeparator));
    return new Judge(
        program.substring(program.lastIndexOf('.') + 1) + " of " + directories[0],
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            // The first program of these jars leaves its loaded classes to the next ones.
            "-XX:+AutoCreateSharedArchive",
            "-XX:SharedArchiveFile=" + TARGET.resolve(directories[0] + ".jsa"),
            "-Xlog:disable",
            "-cp",
            classPath,
            program));
  }

  /** Returns a program among the classes of these tests. */
  static Judge testClass(Class<?> program) {
    return new Judge(
        program.getSimpleName(),
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            program.getName()));
  }

  /** Returns the same program, run by another one, such as {@code ip netns exec}. */
  Judge launchedBy(List<String> launcher) {
    return new Judge(name, Stream.concat(launcher.stream(), command.stream()).toList());
  }

  static Judge kcat() {
    return new Judge("kcat", List.of("kcat"));
  }

  /** Ends a test as skipped if the program could not be installed. */
  void assumeInstalled() {
    assumeThat(ABSENT).as("clients that are not installed").doesNotContain(name);
  }

  /** Runs the program without input; returns what it printed to standard output. */
  String run(String... arguments) throws IOException, InterruptedException {
    return runWith("", arguments);
  }

  /**
   * Runs the program.
   *
   * @return what it printed to standard output
   * @throws AssertionError if it does not end with exit code 0 within three minutes
   */
  String runWith(String input, String... arguments) throws IOException, InterruptedException {
    Path output = Files.createTempFile("judge-", ".out");
    Path errors = Files.createTempFile("judge-", ".err");
    try {
      Process process =
          builder(arguments).redirectOutput(output.toFile()).redirectError(errors.toFile()).start();
      try (OutputStream to = process.getOutputStream()) {
        to.write(input.getBytes(StandardCharsets.UTF_8));
      } catch (IOException e) {
        // It ended before it had read everything: its exit code says why.
      }
      boolean ended = process.waitFor(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
      process.destroyForcibly().waitFor();
      String printed = Files.readString(output);
      if (!ended || process.exitValue() != 0) {
        throw new AssertionError(
            "%s %s: %s%n%s%n%s"
                .formatted(
                    name,
                    List.of(arguments),
                    ended ? "exit code " + process.exitValue() : "does not end",
                    printed,
                    Files.readString(errors)));
      }
      return printed;
    } finally {
      Files.delete(output);
      Files.delete(errors);
    }
  }

  /** Starts the program. Its output can be read from the process; errors go to the test's own. */
  Process start(String... arguments) throws IOException {
    Process process = builder(arguments).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return process;
  }

  /** Starts a program that runs until it is ended. All that it prints goes into a file. */
  Process startInto(Path log, String... arguments) throws IOException {
    Process process =
        builder(arguments).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return process;
  }

  private ProcessBuilder builder(String... arguments) {
    assumeInstalled();
    List<String> all = new ArrayList<>(command);
    all.addAll(List.of(arguments));
    return new ProcessBuilder(all);
  }

  @Override
  public String toString() {
    return name;
  }
}
